import { randomUUID } from 'node:crypto'
import { DescribeStackResourceCommand } from '@aws-sdk/client-cloudformation'
import { isPlainObject } from '../../../lib/util/json.js'
import type { LocalCloud } from '../../../local/cloud/index.js'
import type { AwsClients } from '../../commands/shared/aws/clients.js'
import { ActionRefused } from '../console-state.js'
import { cutShort } from '../cut-short.js'
import { describeError, findLoggedError } from '../watch/log-lines.js'

/**
 * A function or function URL lists its console buttons under this key in its CloudFormation metadata. `{uuid}` becomes
 * a new UUID, which is the same throughout one request. `{last-uuid}` becomes the UUID of the last request that had
 * one.
 */
const REQUESTS_METADATA = 'outbox:requests'

/** A request to a function URL. */
interface SampleHttpRequest {
  /** The button's label: `Place an order`. */
  readonly name: string
  /** @default 'POST' */
  readonly method?: string
  /** The path below the function's URL: `/orders`. */
  readonly path: string
  /** Sent as JSON. @default - no body */
  readonly body?: unknown
}

/** A direct invocation of a function. */
interface SampleInvocation {
  /** The button's label: `Write a note`. */
  readonly name: string
  /** What the function is invoked with. */
  readonly payload: unknown
}

/** A sample request together with its target. */
export type AddressedRequest =
  /** `http://127.0.0.1:<port>/` */
  (SampleHttpRequest & { readonly url: string }) | (SampleInvocation & { readonly functionName: string })

/**
 * The sample requests that the app's functions and URLs declare, in template order.
 *
 * @param onInvalid called for each invalid request; the valid ones are still returned
 * @throws the SDK's error
 */
export async function findRequests(
  { cloudFormation }: Pick<AwsClients, 'cloudFormation'>,
  cloud: Pick<LocalCloud, 'resources'>,
  onInvalid: (fault: string) => void,
): Promise<readonly AddressedRequest[]> {
  const requests: AddressedRequest[] = []
  const resources = [...cloud.resources('AWS::Lambda::Url'), ...cloud.resources('AWS::Lambda::Function')]
  for (const { stackName, logicalId, ref, attributes } of resources) {
    const { StackResourceDetail } = await cloudFormation.send(
      new DescribeStackResourceCommand({ StackName: stackName, LogicalResourceId: logicalId }),
    )
    const declared: unknown = JSON.parse(StackResourceDetail?.Metadata ?? '{}')[REQUESTS_METADATA] ?? []
    const url = attributes['FunctionUrl']
    for (const request of Array.isArray(declared) ? declared : [declared]) {
      if (url !== undefined && isHttpRequest(request)) requests.push({ ...request, url })
      else if (url === undefined && isInvocation(request)) requests.push({ ...request, functionName: ref })
      else onInvalid(usageError(logicalId, url === undefined, request))
    }
  }
  return requests
}

export function isHttpRequest(value: unknown): value is SampleHttpRequest {
  if (!isPlainObject(value)) return false
  const { name, path, method } = value
  // Two slashes would lead to another host. In a URL, a backslash is a slash, and tabs and line breaks are ignored.
  const isPath = typeof path === 'string' && /^\/(?![/\\\s])/.test(path)
  return typeof name === 'string' && isPath && (method === undefined || typeof method === 'string')
}

function isInvocation(value: unknown): value is SampleInvocation {
  return isPlainObject(value) && typeof value['name'] === 'string' && value['payload'] !== undefined
}

function usageError(logicalId: string, isFunction: boolean, request: unknown): string {
  const rule = isFunction ? 'a `name` and a `payload`' : 'a `name` and a `path` that begins with one /'
  return `Expected each entry in \`${REQUESTS_METADATA}\` of ${logicalId} to have ${rule}, got ${JSON.stringify(request)}`
}

/** How many characters of an error response to show. */
const MAX_SHOWN = 300
/** The timeout of a request, in milliseconds. It is long because the function may have to start first. */
const REQUEST_TIMEOUT = 60_000

type SenderCloud = Pick<LocalCloud, 'invoke' | 'listen' | 'resources'>

/** Sends the app's sample requests. */
export class RequestSender {
  readonly #cloud: SenderCloud
  readonly #requests: readonly AddressedRequest[]
  #lastUuid: string | undefined

  /** @param requests all requests that the app declares, because one may depend on another being sent first */
  constructor(cloud: SenderCloud, requests: readonly AddressedRequest[]) {
    this.#cloud = cloud
    this.#requests = requests
  }

  /** Returns a one-line result. @throws ActionRefused when the app rejects the request */
  async send(request: AddressedRequest): Promise<string> {
    const template = JSON.stringify(request)
    if (template.includes('{last-uuid}') && this.#lastUuid === undefined)
      throw new ActionRefused(`${request.name}: ${this.#prerequisiteHint(request)}.`)
    const uuid = randomUUID()
    const filled: AddressedRequest = JSON.parse(
      template.replaceAll('{uuid}', uuid).replaceAll('{last-uuid}', this.#lastUuid ?? ''),
    )
    const answer = 'url' in filled ? await this.#callUrl(filled) : await this.#invoke(filled)
    if (template.includes('{uuid}')) this.#lastUuid = uuid
    return `${request.name}: ${answer}.`
  }

  /**
   * Says which request to send first. It prefers one to the same target, because that target knows what the request
   * created.
   */
  #prerequisiteHint(request: AddressedRequest): string {
    const creators = this.#requests.filter((other) => JSON.stringify(other).includes('{uuid}'))
    const first = creators.find((other) => targetOf(other) === targetOf(request)) ?? creators[0]
    return first === undefined
      ? 'this request depends on an earlier one, but no request has a {uuid}'
      : `this request depends on "${first.name}". Send that first`
  }

  /** A function URL only answers "Internal Server Error", so the reason comes from the function's log. */
  async #callUrl(request: SampleHttpRequest & { readonly url: string }): Promise<string> {
    const urls = this.#cloud.resources('AWS::Lambda::Url')
    const functionArn = urls.find(({ attributes }) => attributes['FunctionUrl'] === request.url)?.ref
    let logged: string | undefined
    const unlisten = this.#cloud.listen({
      onInvocation: (change) => {
        if (change.kind === 'end' && change.functionName === functionArn?.split(':')[6])
          logged = describeError(change.errorType, change.errorMessage) || findLoggedError(change.output)
      },
    })
    const response = await sendHttpRequest(request).finally(unlisten)
    const answer = await response.text()
    if (response.ok) return `responded with ${response.status}`
    const reason = logged === undefined ? '' : `. The function logged: ${logged}`
    throw new ActionRefused(
      `${request.name}: responded with ${response.status}, ${cutShort(answer, MAX_SHOWN)}${reason}`,
    )
  }

  async #invoke({
    name,
    functionName,
    payload,
  }: SampleInvocation & { readonly functionName: string }): Promise<string> {
    const result = await this.#cloud.invoke(functionName, payload)
    if (result.kind === 'success') return 'done'
    throw new ActionRefused(`${name}: ${result.errorType}, ${cutShort(result.errorMessage, MAX_SHOWN)}`)
  }
}

function targetOf(request: AddressedRequest): string {
  return 'url' in request ? request.url : request.functionName
}

async function sendHttpRequest(request: SampleHttpRequest & { readonly url: string }): Promise<Response> {
  const { method = 'POST', path, body, url } = request
  return fetch(new URL(path, url), {
    method,
    headers: { 'content-type': 'application/json' },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    signal: AbortSignal.timeout(REQUEST_TIMEOUT),
  })
}
