import { CloudFormationClient } from '@aws-sdk/client-cloudformation'
import { CloudWatchClient } from '@aws-sdk/client-cloudwatch'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { LambdaClient } from '@aws-sdk/client-lambda'
import { SchedulerClient } from '@aws-sdk/client-scheduler'
import { SQSClient } from '@aws-sdk/client-sqs'
import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts'
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { clientRegion, storeDocumentClient } from '../../../../lib/aws/clients.js'
import { noteDenial } from '../../denied-reads.js'
import { CliError, FAILED_CALLS } from '../../errors.js'
import { isAwsRegion, isHttpUrl, tidy } from '../../input-text.js'
import type { OperateOptions } from '../../options.js'
import { localFolder, noCloud, readRunningCloud } from '../../running-cloud.js'
import { shellWord } from '../../text.js'
import { type ConnectionSettings, connectionSettings, type TimeLimits } from './connection.js'
import { type CredentialProvider, resolveCredentials } from './credentials.js'
import type { CustomBusApi } from './custom-bus.js'
import { disposable } from './disposable.js'
import { withPatientReads } from './patient-reads.js'

/** The SDK makes three attempts. */
const TIME_LIMITS: TimeLimits = { connectionTimeout: 5_000, requestTimeout: 10_000, socketTimeout: 10_000 }

/**
 * Settings for a local cloud, which is the only case in which we pass access keys. They override the user's profile,
 * because the defaults mode `auto` would call the instance metadata service, and the SDK refuses FIPS or dual stack
 * with a custom endpoint.
 */
const LOCAL_SETTINGS = {
  defaultsMode: 'standard',
  useFipsEndpoint: false,
  useDualstackEndpoint: false,
} as const

/** Settings for clients of other services. Missing values come from the environment. */
interface ClientSettings {
  readonly requestHandler: Partial<ConnectionSettings['requestHandler']>
  readonly region?: string
  readonly endpoint?: string
  readonly useQueueUrlAsEndpoint?: false
  readonly credentials?: AwsPlace['credentials']
}

export interface AwsClients extends Disposable {
  readonly settings: ClientSettings
  readonly cloudFormation: CloudFormationClient
  readonly cloudWatch: CloudWatchClient
  readonly dynamodb: DynamoDBClient
  readonly documents: DynamoDBDocumentClient
  readonly events: EventBridgeClient
  /** Loads the client of the v2 bus. Each call creates a new one, which `close` destroys. */
  readonly customBus: (overrides?: { readonly maxAttempts: number }) => Promise<CustomBusApi>
  readonly lambda: LambdaClient
  readonly scheduler: SchedulerClient
  readonly sqs: SQSClient
  /** The Region that requests go to. Rows contain it too. */
  readonly region: () => Promise<string>
  /** The caller's ARN, to record who acted. https://docs.aws.amazon.com/STS/latest/APIReference/API_GetCallerIdentity.html */
  readonly caller: () => Promise<string>
  /** For clients that outlive the function that created them. Otherwise write `using`. */
  readonly close: () => void
}

export function awsClients(
  { region, endpointUrl, credentials, hasSqsEndpoint }: AwsPlace,
  limits: TimeLimits = TIME_LIMITS,
): AwsClients {
  const settings: ClientSettings = {
    ...(region === undefined ? {} : { region }),
    ...(endpointUrl === undefined ? {} : { endpoint: endpointUrl }),
    credentials,
    ...(typeof credentials === 'object' ? LOCAL_SETTINGS : {}),
    // The SDK prefers the host in a queue's URL to an endpoint from a variable or the profile.
    ...(hasSqsEndpoint ? { useQueueUrlAsEndpoint: false } : {}),
    ...connectionSettings(limits),
  }
  const dynamodb = withPatientReads(withCallNames(new DynamoDBClient(settings)))
  const cloudFormation = withPatientReads(withCallNames(new CloudFormationClient(settings)))
  const cloudWatch = withPatientReads(withCallNames(new CloudWatchClient(settings)))
  const events = withPatientReads(withCallNames(new EventBridgeClient(settings)))
  const lambda = withPatientReads(withCallNames(new LambdaClient(settings)))
  const scheduler = withPatientReads(withCallNames(new SchedulerClient(settings)))
  const usedRegion = async (): Promise<string> => checkedRegion(await clientRegion(dynamodb.config))
  const sqs = withCallNames(new SQSClient(settings))
  const sts = withCallNames(new STSClient(settings))
  const open: { destroy: () => void }[] = [
    cloudFormation,
    cloudWatch,
    dynamodb,
    events,
    lambda,
    scheduler,
    sqs,
    sts,
  ]
  const close = (): void => {
    for (const client of open) client.destroy()
  }
  return {
    settings,
    cloudFormation,
    cloudWatch,
    dynamodb,
    documents: storeDocumentClient(dynamodb),
    events,
    customBus: async (overrides) => {
      const { CustomBusApi } = await import('./custom-bus.js')
      const api = new CustomBusApi({ ...settings, ...overrides })
      open.push(withPatientReads(withCallNames(api.client)))
      return api
    },
    lambda,
    scheduler,
    sqs,
    region: usedRegion,
    caller: async () => (await sts.send(new GetCallerIdentityCommand({}))).Arn ?? 'unknown',
    close,
    [Symbol.dispose]: close,
  }
}

/** Rows name their Region in lower case, so with any other spelling the outbox would look empty. */
function checkedRegion(region: string): string {
  const clean = tidy(region).toLowerCase()
  if (region === clean || !isAwsRegion(clean)) return region
  throw new CliError(
    `The Region is set to ${shellWord(region)}: write it as ${clean} in AWS_REGION or your profile`,
  )
}

/** The SDK would read `localhost:4566` as a URL without a host. @throws CliError */
export function assertEndpointVariable(): void {
  if (process.env['AWS_IGNORE_CONFIGURED_ENDPOINT_URLS'] === 'true') return
  const url = process.env['AWS_ENDPOINT_URL']
  if (url && !isHttpUrl(url))
    throw new CliError(`Expected AWS_ENDPOINT_URL to start with http:// or https://, got ${shellWord(url)}`)
}

const READ = /^(BatchGet|Describe|Get|Head|List|Query|Receive|Scan|TransactGet)/

/** Records in `FAILED_CALLS` which call each of the client's errors came from, and notes each denied read. */
export function withCallNames<Client extends { readonly middlewareStack: object }>(client: Client): Client {
  // The clients' middleware stacks differ only in their input and output types, which do not matter here.
  const stack = client.middlewareStack as STSClient['middlewareStack']
  stack.add(
    (next, { clientName = '', commandName = '' }) =>
      (args) =>
        next(args).catch((error: unknown) => {
          const { protocol, hostname, port } = args.request as Pick<URL, 'protocol' | 'hostname' | 'port'>
          if (!(error instanceof Error)) throw error
          if (READ.test(commandName)) noteDenial(error)
          FAILED_CALLS.set(error, {
            name: `${clientName.replace(/Client$/, '')} ${commandName.replace(/Command$/, '')}`,
            endpoint: `${protocol}//${hostname}${port ? `:${port}` : ''}`,
          })
          throw error
        }),
    { step: 'build' },
  )
  return client
}

/** How to reach AWS. Values that the options leave out come from the environment, as in any AWS tool. */
interface AwsPlace {
  readonly region?: string
  /** The address of a local cloud, which replaces all AWS endpoints. */
  readonly endpointUrl?: string
  /** Whether a variable or the profile sets an endpoint for SQS. */
  readonly hasSqsEndpoint?: boolean
  /** A local cloud's access keys, or the provider of the user's credentials. */
  readonly credentials?:
    | { readonly accessKeyId: string; readonly secretAccessKey: string }
    | CredentialProvider
}

/** @throws CliError when no local cloud is running for the `--local` folder, the endpoint is malformed, or the profile fails */
export async function awsPlace({ local, profile, region, endpointUrl }: OperateOptions): Promise<AwsPlace> {
  if (local === undefined) {
    const endpoint = endpointUrl || undefined
    if (endpoint === undefined) assertEndpointVariable()
    const credentials = await resolveCredentials({
      profile,
      region,
      endpoint,
      ...connectionSettings(TIME_LIMITS),
    })
    return { region, endpointUrl: endpoint, credentials, hasSqsEndpoint: await isSqsEndpointConfigured() }
  }
  const folder = localFolder(local)
  const running = await readRunningCloud(folder)
  if (running === undefined) throw new CliError(noCloud(folder))
  return { region: running.region, endpointUrl: running.endpoint, credentials: running.credentials }
}

/** Asks the SDK, which knows all the variables and profile settings. This client never connects. */
async function isSqsEndpointConfigured(): Promise<boolean> {
  using client = disposable(new SQSClient({ defaultsMode: 'standard' }))
  return Boolean(await client.config.serviceConfiguredEndpoint?.())
}
