import { devNull } from 'node:os'
import { EventBridgeV2Client, ListEventBusesCommand } from '@aws-sdk/client-eventbridgev2'
import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts'
import { systemClock } from '../../../lib/util/clock.js'
import type { LocalCloud } from '../../../local/cloud/index.js'
import type { ClientSettings } from '../../accept/check.js'
import { FIRST_TOKEN_KEY } from '../../accept/checks/conflicts.js'
import { MAX_ATTEMPTS } from '../../accept/checks/context.js'
import { CliError, errorLine } from '../errors.js'
import { assertEndpointVariable, withCallNames } from '../shared/aws/clients.js'
import { type ConnectionSettings, connectionSettings } from '../shared/aws/connection.js'
import { resolveCredentials } from '../shared/aws/credentials.js'
import { disposable } from '../shared/aws/disposable.js'
import type { AcceptOptions } from './options.js'

/** Where a run takes place: an AWS account or a local cloud. */
export interface Target {
  readonly kind: 'AWS' | 'custom endpoint' | 'local cloud'
  /** Set if the environment or the profile replaces AWS's endpoint. */
  readonly endpoint?: string
  readonly account: string
  readonly region: string
  /** The ARN of the user or role. */
  readonly caller: string
  readonly profile?: string
  readonly settings: ClientSettings
  /** The environment of the CDK's command line. */
  readonly environment: NodeJS.ProcessEnv
  /** Only a local cloud has one. */
  readonly localClock?: LocalCloud['clock']
  /** Gives AWS time to catch up with a change. */
  readonly pause: (milliseconds: number) => Promise<void>
  readonly close: () => Promise<void>
}

/** A check's call may take as long as the function that it invokes. Milliseconds. */
const TIMEOUT = 45_000

/** The retries, time limits and proxy of every client in a run, including those of the checks and the clean-up. */
function patience(timeout: number): ConnectionSettings & { readonly maxAttempts: number } {
  const limits = { connectionTimeout: 10_000, requestTimeout: timeout, socketTimeout: timeout }
  return { maxAttempts: MAX_ATTEMPTS, ...connectionSettings(limits) }
}

/**
 * @param timeout how long a response may take to begin, or pause halfway. Milliseconds.
 * @throws CliError if there is no Region, or the credentials do not work
 */
export async function awsTarget(
  options: Pick<AcceptOptions, 'profile' | 'region'>,
  timeout: number = TIMEOUT,
): Promise<Target> {
  assertEndpointVariable()
  // When both AWS_PROFILE and access keys are set, the SDK uses the profile and the CDK uses the keys. We pass the
  // profile to both explicitly, so that they agree.
  const profile = options.profile ?? (process.env['AWS_PROFILE'] || undefined)
  const connection = { ...patience(timeout), region: options.region }
  const credentials = await resolveCredentials({ ...connection, maxAttempts: 3, profile: options.profile })
  const given = { ...connection, profile, credentials }
  using sts = disposable(withCallNames(new STSClient({ ...given, maxAttempts: 3 })))
  let endpoint: string | undefined
  const resolve = sts.config.endpointProvider
  sts.config.endpointProvider = (parameters, context) => {
    endpoint = parameters.Endpoint
    return resolve(parameters, context)
  }
  try {
    const region = await sts.config.region()
    const { Account: account = '', Arn: caller = '' } = await sts.send(new GetCallerIdentityCommand({}))
    return {
      kind: endpoint === undefined ? 'AWS' : 'custom endpoint',
      endpoint,
      account,
      region,
      caller,
      profile,
      settings: { ...given, region },
      environment: process.env,
      pause: systemClock.sleep,
      close: async () => undefined,
    }
  } catch (error) {
    throw new CliError(describeError(error))
  }
}

/** Starts an empty local cloud that enforces IAM. The user's AWS settings and proxies are ignored. */
export async function localTarget(): Promise<Target> {
  const { LocalCloud, jsonResponse, loadIamSimulator } = await import('../../../local/cloud/index.js')
  const cloud = await LocalCloud.start({ stacks: [], authoriser: await loadIamSimulator() })
  // Nothing conflicts in the local cloud by default, but `transaction-token` needs a cancelled transaction to retry.
  // A `conflict` fault cannot be limited to one item, so it could hit another check instead.
  const stopIntercepting = cloud.intercept(async ({ operation, input }, next) => {
    if (operation !== 'TransactWriteItems' || !JSON.stringify(input).includes(FIRST_TOKEN_KEY)) return next()
    stopIntercepting()
    const CancellationReasons = [{ Code: 'None' }, { Code: 'TransactionConflict' }]
    return jsonResponse({ __type: 'TransactionCanceledException', CancellationReasons }, 400)
  })
  const { endpoint, region, credentials } = cloud.clientConfig
  const overrides = { defaultsMode: 'standard', useFipsEndpoint: false, useDualstackEndpoint: false }
  const inherited = Object.entries(process.env).filter(([name]) => !/^(AWS|AMAZON)_|_proxy$/i.test(name))
  return {
    kind: 'local cloud',
    account: cloud.accountId,
    region,
    caller: 'its administrator',
    settings: { ...patience(TIMEOUT), ...overrides, ...cloud.clientConfig },
    environment: {
      ...Object.fromEntries(inherited),
      AWS_ENDPOINT_URL: endpoint,
      AWS_ACCESS_KEY_ID: credentials.accessKeyId,
      AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
      AWS_CONFIG_FILE: devNull,
      AWS_SHARED_CREDENTIALS_FILE: devNull,
      AWS_EC2_METADATA_DISABLED: 'true',
    },
    localClock: cloud.clock,
    pause: async () => undefined,
    close: () => cloud.stop(),
  }
}

export interface Obstacle {
  readonly reason: string
  /** False if the Region simply does not offer the service. */
  readonly isProblem: boolean
}

/** The Regions that had the v2 bus at its launch. In these, an unknown host means a network problem. */
const LAUNCH_REGION =
  /^(us-(east-[12]|west-2)|eu-(west-1|central-1|north-1|south-2)|ap-(northeast-1|southeast-[1257]|south-1|east-1))$/

/**
 * Returns why the v2 bus cannot be used, or undefined if it can. It calls the service, because a list of
 * Regions would become outdated.
 */
export async function customBusObstacle({ settings, region }: Target): Promise<Obstacle | undefined> {
  using client = disposable(withCallNames(new EventBridgeV2Client({ ...settings, maxAttempts: 3 })))
  try {
    await client.send(new ListEventBusesCommand({}))
    return undefined
  } catch (error) {
    return /ENOTFOUND|UnknownOperation/.test(String(error)) && !LAUNCH_REGION.test(region)
      ? { reason: `The v2 bus is not available in ${region}. ${error}`, isProblem: false }
      : { reason: `The v2 bus cannot be used. ${describeError(error)}`, isProblem: true }
  }
}

/** Describes an error and its fix. It leaves out the hint about `--endpoint-url`, which this command does not have. */
export function describeError(error: unknown): string {
  return errorLine(error, {}).replace('--endpoint-url or ', '')
}
