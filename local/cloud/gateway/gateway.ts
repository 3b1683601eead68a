import { randomUUID } from 'node:crypto'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { AwsError, describeFailure } from '../core/errors.js'
import { type JsonRecord, recordsIn } from '../core/json.js'
import type { ApiCall } from '../core/service.js'
import type { ConsumedCapacity, RecordedCall, SpyLog } from '../core/spy-log.js'
import type { Activity, HeldCalls } from '../time/activity.js'
import type { Clock } from '../time/clock.js'
import type { AccessKeys } from './access-keys.js'
import { type Backend, unknownOperation } from './backend.js'
import { type CallCapacity, takeConsumedCapacity } from './call-capacity.js'
import { asAwsError, errorCodeOf, errorResponse } from './error-response.js'
import {
  ConnectionReset,
  checkedResponse,
  type GatewayRequest,
  type GatewayResponse,
  type Interceptor,
  type Next,
  responseBody,
} from './gateway-message.js'
import { cborResponse, identifyCborCall, isCborRequest } from './protocols/cbor-rpc.js'
import { identifyTarget } from './protocols/json-target.js'
import { identifyQueryCall, isQueryRequest } from './protocols/query.js'
import { identifyLambdaCall, identifySchedulerCall } from './protocols/rest-json.js'
import { identifyS3Call } from './protocols/s3-rest.js'
import { readUnknownCall, withMockAdvice } from './protocols/unknown-call.js'
import {
  type CredentialScope,
  credentialScope,
  type IdentifiedCall,
  type Protocol,
  readRequest,
} from './read-request.js'

/** What happened to a call. */
export interface ServedCall {
  readonly call: ApiCall
  /** When the call arrived. */
  readonly at: Date
  /** Milliseconds of virtual time. */
  readonly duration: number
  readonly requestBytes: number
  /** The service's own response, even if the caller never got it. Absent if the call never reached the service. */
  readonly answered?: GatewayResponse
  /** The response that the caller got. Absent if the connection was dropped. */
  readonly response?: GatewayResponse
  readonly capacity?: CallCapacity
}

export interface GatewayOptions {
  readonly keys: AccessKeys
  readonly spies: Pick<SpyLog, 'recordCall' | 'warn'>
  readonly clock: Clock
  readonly activity: Activity
  readonly heldCalls: HeldCalls
  /**
   * Authorises each call, unless an interceptor has already responded to it.
   * @throws AwsError AccessDeniedException
   * @default - every call is allowed
   */
  readonly authorise?: (call: ApiCall, request: GatewayRequest) => Promise<void>
  /** Called for each call when it is over. */
  readonly onServed?: (served: ServedCall) => void
}

interface IncomingCall extends IdentifiedCall {
  /** Set if the call is not emulated. The caller gets this error, unless an interceptor answers. */
  readonly refusal?: AwsError
}

const NOT_EMULATED = ['UnknownOperationException', 'NotImplemented']

/** The one HTTP endpoint in front of all services. */
export class Gateway {
  readonly #server: Server
  readonly #options: GatewayOptions
  readonly #backends = new Map<string, Backend>()
  readonly #interceptors = new Set<Interceptor>()
  #sequence = 0

  constructor(options: GatewayOptions) {
    this.#options = options
    this.#server = createServer((incoming, outgoing) => {
      void this.#serve(incoming, outgoing)
    })
    // Let clients close idle connections. If the server closes one just as a client reuses it, the client gets an
    // error.
    this.#server.keepAliveTimeout = 0
  }

  /** Listens on a free port of 127.0.0.1 and returns the URL. */
  async start(): Promise<string> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen(0, '127.0.0.1', resolve)
    })
    const { port } = this.#server.address() as AddressInfo
    return `http://127.0.0.1:${port}`
  }

  /** Drops open connections, idle or not. */
  async stop(): Promise<void> {
    if (!this.#server.listening) return
    const closed = new Promise((resolve) => this.#server.close(resolve))
    this.#server.closeAllConnections()
    await closed
  }

  register(backend: Backend): void {
    this.#backends.set(backend.service, backend)
  }

  /** Adds an interceptor. The first one added is the outermost. Returns a function that removes it. */
  intercept(interceptor: Interceptor): () => void {
    // Wrap it, so that adding the same function twice adds two interceptors.
    const added: Interceptor = (call, next, signal) => interceptor(call, next, signal)
    this.#interceptors.add(added)
    return () => {
      this.#interceptors.delete(added)
    }
  }

  async #serve(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    // Functions have the cloud's clock, and other callers have the machine's, so no `Date` header suits them all. An SDK
    // that sees another time than its own there retries every error. The commands read the time from our own header.
    outgoing.sendDate = false
    outgoing.setHeader('x-local-cloud-time', this.#options.clock.now())
    try {
      const response = await this.answer(await readRequest(incoming, outgoing))
      send(outgoing, response, incoming.method)
    } catch (error) {
      // Any other error means that the client disconnected while sending, or an interceptor dropped the connection.
      if (error instanceof AwsError) send(outgoing, errorResponse(error, 'json-1.0', ''), incoming.method)
      else outgoing.destroy()
    }
  }

  /** @throws ConnectionReset when an interceptor drops the connection */
  async answer(request: GatewayRequest): Promise<GatewayResponse> {
    const response = await this.#answer(request)
    return isCborRequest(request) ? cborResponse(response) : response
  }

  async #answer(request: GatewayRequest): Promise<GatewayResponse> {
    const scope = credentialScope(request)
    const protocol = protocolOf(request, scope)
    if (scope === undefined) return unsigned(request, protocol)
    let identified: IncomingCall
    try {
      identified = this.#identify(request, scope)
    } catch (error) {
      return errorResponse(asAwsError(error), protocol, scope.service)
    }
    const { service, operation, input } = identified
    const { keys, spies, clock, activity, heldCalls, onServed } = this.#options
    const caller = keys.callerOf(scope.accessKeyId)
    const begin = (): (() => void) => activity.begin(`${service} ${operation} called by ${caller.name}`)
    let end = begin()
    const idle = async <T>(waiting: () => Promise<T>): Promise<T> => {
      const release = heldCalls.hold(caller.environmentId)
      end()
      try {
        return await waiting()
      } finally {
        end = begin()
        release()
      }
    }
    const call: ApiCall = { service, operation, region: scope.region, caller, input, idle }
    this.#sequence += 1
    const at = new Date(clock.now())
    const requestBytes = request.body.length
    const record = { sequence: this.#sequence, service, operation, caller, at, input, requestBytes }
    const reached: { answered?: GatewayResponse; response?: GatewayResponse; capacity?: CallCapacity } = {}
    let errorCode: string | undefined = 'ConnectionReset'
    try {
      const response = await this.#dispatch(call, request, identified, (answer) => {
        const { response: clean, capacity } = takeConsumedCapacity(answer)
        Object.assign(reached, { answered: clean, ...(capacity !== undefined && { capacity }) })
        return clean
      })
      reached.response = response
      errorCode = errorCodeOf(response)
      return response
    } finally {
      // End the activity first, because a listener may throw.
      end()
      const { capacity } = reached
      try {
        spies.recordCall({
          ...record,
          ...failedEntries(call, reached.response),
          ...(capacity !== undefined && { consumedCapacity: unitsOf(capacity) }),
          ...(errorCode !== undefined && { errorCode }),
        })
        onServed?.({ call, at, duration: clock.now() - at.getTime(), requestBytes, ...reached })
      } catch (error) {
        spies.warn(`A listener for ${service} ${operation} failed: ${describeFailure(error)}.`)
      }
    }
  }

  /** @throws AwsError if the request is malformed */
  #identify(request: GatewayRequest, scope: CredentialScope): IncomingCall {
    try {
      return identifyCall(request, scope)
    } catch (error) {
      if (!(error instanceof AwsError && NOT_EMULATED.includes(error.code))) throw error
      const { service } = scope
      const refusal = this.#backends.has(service) ? error : withMockAdvice(error, request, service)
      return { ...readUnknownCall(request), service, protocol: protocolOf(request, scope), refusal }
    }
  }

  async #dispatch(
    call: ApiCall,
    request: GatewayRequest,
    { protocol, refusal }: IncomingCall,
    reached: (response: GatewayResponse) => GatewayResponse,
  ): Promise<GatewayResponse> {
    const inWireForm = async (answer: () => Promise<GatewayResponse>): Promise<GatewayResponse> => {
      try {
        return await answer()
      } catch (error) {
        if (error instanceof ConnectionReset) throw error
        // The caller only sees a 500 and retries, so warn the interceptor's author.
        if (!(error instanceof AwsError))
          this.#options.spies.warn(`${call.service} ${call.operation} failed: ${String(error)}`)
        return errorResponse(asAwsError(error), protocol, call.service)
      }
    }
    const backend = this.#backends.get(call.service)
    let next: Next = async (input) => {
      const [changedCall, changedRequest] = withInput(call, request, input)
      let isHandled = false
      const response = await inWireForm(async () => {
        if (refusal !== undefined) throw refusal
        if (backend === undefined) throw unknownOperation(call.service, call.operation)
        await this.#options.authorise?.(changedCall, changedRequest)
        isHandled = true
        return backend.handle(changedCall, changedRequest)
      })
      return isHandled ? reached(response) : response
    }
    for (const interceptor of [...this.#interceptors].reverse()) {
      const inner = next
      next = (input) => {
        const [changedCall] = withInput(call, request, input)
        return inWireForm(async () =>
          checkedResponse(await interceptor(changedCall, (own) => inner(own ?? input), request.signal)),
        )
      }
    }
    return next()
  }
}

function withInput(
  call: ApiCall,
  request: GatewayRequest,
  input: JsonRecord | undefined,
): readonly [ApiCall, GatewayRequest] {
  if (input === undefined) return [call, request]
  return [
    { ...call, input },
    { ...request, body: Buffer.from(JSON.stringify(input)) },
  ]
}

function failedEntries(
  { operation }: ApiCall,
  response: GatewayResponse | undefined,
): Pick<RecordedCall, 'failedEntryIds'> {
  if (operation !== 'SendMessageBatch' || response === undefined) return {}
  const failedEntryIds = recordsIn(responseBody(response)['Failed']).map(({ Id }) => String(Id))
  return failedEntryIds.length === 0 ? {} : { failedEntryIds }
}

function unitsOf({ readUnits, writeUnits }: CallCapacity): ConsumedCapacity {
  return { readUnits, writeUnits }
}

function send(outgoing: ServerResponse, response: GatewayResponse, method: string | undefined): void {
  if (outgoing.destroyed) return
  outgoing.writeHead(response.statusCode, {
    'x-amzn-requestid': randomUUID(),
    ...response.headers,
    // A HEAD response keeps its own content length, which describes a body that it does not carry.
    ...(method === 'HEAD' ? {} : { 'content-length': String(response.body.length) }),
  })
  outgoing.end(response.body)
}

function unsigned({ method, url }: GatewayRequest, protocol: Protocol): GatewayResponse {
  const error = new AwsError(
    'MissingAuthenticationTokenException',
    `${method} ${url.pathname} is not signed. ` +
      'This endpoint of the local cloud is for AWS SDKs; function URLs have their own endpoints.',
    403,
  )
  return errorResponse(error, protocol, '')
}

/** @throws AwsError UnknownOperationException, SerializationException, NotImplemented, MissingAction */
function identifyCall(request: GatewayRequest, scope: CredentialScope): IdentifiedCall {
  if (isCborRequest(request)) return identifyCborCall(request)
  const target = request.headers['x-amz-target']
  if (typeof target === 'string') return identifyTarget(target, request)
  if (scope.service === 's3') return identifyS3Call(request)
  if (scope.service === 'lambda') return identifyLambdaCall(request)
  if (scope.service === 'scheduler') return identifySchedulerCall(request)
  if (isQueryRequest(request)) return identifyQueryCall(request, scope)
  throw new AwsError(
    'UnknownOperationException',
    `The local cloud does not emulate ${request.method} ${request.url.pathname} of ${scope.service}.`,
    404,
  )
}

/** Picks the protocol for an error response. This works even if the operation is unknown. */
function protocolOf(request: GatewayRequest, scope: CredentialScope | undefined): Protocol {
  if (isCborRequest(request)) return 'json-1.0'
  if (scope?.service === 's3') return 'rest-xml'
  if (isQueryRequest(request)) return 'query'
  if (request.headers['x-amz-target'] === undefined) return 'rest-json'
  return request.headers['content-type']?.includes('json-1.1') === true ? 'json-1.1' : 'json-1.0'
}
