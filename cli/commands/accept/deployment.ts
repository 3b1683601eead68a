import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import {
  CloudFormationClient,
  DeleteStackCommand,
  DescribeStacksCommand,
  paginateListStackResources,
  type Stack,
  waitUntilStackDeleteComplete,
} from '@aws-sdk/client-cloudformation'
import {
  type BucketLocationConstraint,
  CreateBucketCommand,
  DeleteBucketCommand,
  DeleteObjectCommand,
  paginateListObjectsV2,
  S3Client,
} from '@aws-sdk/client-s3'
import pMap from 'p-map'
import { errorName } from '../../../lib/errors.js'
import { type SynthesisedSuite, stackNames } from '../../accept/app.js'
import { CliError } from '../errors.js'
import { awsCommand } from '../printed-command.js'
import { withCallNames } from '../shared/aws/clients.js'
import { describeError, type Target } from './target.js'

/** Milliseconds before each further attempt to delete. A rollback may have to finish first. */
const RETRY_PAUSES = [15_000, 60_000]

/** How long a request that the CDK sent just before it was stopped can still take effect. Milliseconds. */
const LAST_REQUEST = 5_000

/**
 * Creates the run's stacks and buckets, and deletes them again. Each name is recorded before the request that creates
 * it, because a request without a response may still have worked. Nothing is ever found by searching the account.
 */
export class Deployment {
  readonly #target: Target
  readonly #cloudFormation: CloudFormationClient
  readonly #s3: S3Client
  readonly #suites: SynthesisedSuite[] = []
  readonly #outputs = new Map<SynthesisedSuite, Record<string, string>>()
  readonly #stacks = new Set<string>()
  readonly #buckets = new Set<string>()

  constructor(target: Target) {
    this.#target = target
    this.#cloudFormation = withCallNames(new CloudFormationClient(target.settings))
    this.#s3 = withCallNames(new S3Client(target.settings))
  }

  async createAssetBucket(Bucket: string): Promise<void> {
    const { region } = this.#target
    // S3 rejects its default Region as a constraint.
    const CreateBucketConfiguration =
      region === 'us-east-1' ? undefined : { LocationConstraint: region as BucketLocationConstraint }
    this.#buckets.add(Bucket)
    try {
      await this.#s3.send(new CreateBucketCommand({ Bucket, CreateBucketConfiguration }))
    } catch (error) {
      if (errorName(error) === 'BucketAlreadyExists') this.#buckets.delete(Bucket)
      // S3 returns this error when the SDK retries a request whose first attempt worked.
      if (errorName(error) !== 'BucketAlreadyOwnedByYou') throw error
    }
  }

  /** Returns the stack's outputs. */
  async deploy(suite: SynthesisedSuite, signal: AbortSignal): Promise<Record<string, string>> {
    this.#suites.push(suite)
    for (const name of stackNames(suite)) this.#stacks.add(name)
    for (const bucket of suite.buckets) this.#buckets.add(bucket)
    try {
      await runCdk('deploy', suite, this.#target, signal)
    } finally {
      if (signal.aborted) await this.#target.pause(LAST_REQUEST)
    }
    const outputs = (await this.#describe(suite.stackName))?.Outputs ?? []
    const values = Object.fromEntries(outputs.map(({ OutputKey, OutputValue }) => [OutputKey, OutputValue]))
    this.#outputs.set(suite, values)
    return values
  }

  /** Deletes as much as it can, and returns a reason for each stack or bucket that may be left. Never rejects. */
  async delete(): Promise<string[]> {
    let reasons = await this.#deleteOnce('cdk')
    for (const pause of RETRY_PAUSES) {
      if (reasons.length === 0) break
      await this.#target.pause(pause)
      // The CDK itself may have been the problem.
      reasons = await this.#deleteOnce('sdk')
    }
    this.#cloudFormation.destroy()
    this.#s3.destroy()
    return reasons
  }

  /** AWS CLI commands that delete whatever has not been deleted yet. A local cloud ends with the run, and needs none. */
  deleteCommands(): string[] {
    const { region, profile, endpoint, localClock } = this.#target
    if (localClock !== undefined) return []
    // The target's endpoint may be for STS alone, but this variable is for every service.
    const endpointUrl = endpoint && process.env['AWS_ENDPOINT_URL']
    return [
      ...[...this.#stacks].flatMap((name) => [
        `cloudformation delete-stack --stack-name ${name}`,
        `cloudformation wait stack-delete-complete --stack-name ${name}`,
      ]),
      ...[...this.#buckets].map((bucket) => `s3 rb s3://${bucket} --force`),
    ].map((command) => awsCommand(command, { profile, region, endpointUrl }))
  }

  async #deleteOnce(tool: 'cdk' | 'sdk'): Promise<string[]> {
    const reasons: string[] = []
    await pMap(this.#suites, async (suite) => {
      const outputs = this.#stacks.has(suite.stackName) ? this.#outputs.get(suite) : undefined
      const failure = outputs && (await suite.beforeDelete?.(outputs, this.#target).catch(String))
      for (const name of stackNames(suite).filter((one) => this.#stacks.has(one))) {
        const destroy = (): Promise<void> =>
          tool === 'cdk' && name === suite.stackName
            ? runCdk('destroy', suite, this.#target)
            : this.#deleteWithoutCdk(name)
        await this.#deleteStack(name, destroy).then(
          () => this.#stacks.delete(name),
          (error: unknown) => reasons.push(`Stack ${name}: ${describeError(error)}`),
        )
      }
      if (failure && this.#stacks.has(suite.stackName)) reasons.push(failure)
    })
    await pMap([...this.#buckets], (bucket) =>
      this.#deleteBucket(bucket).then(
        () => this.#buckets.delete(bucket),
        (error: unknown) => reasons.push(`Bucket ${bucket}: ${describeError(error)}`),
      ),
    )
    return reasons
  }

  async #deleteStack(StackName: string, destroy: () => Promise<void>): Promise<void> {
    if ((await this.#describe(StackName)) === undefined) return
    const failure = await destroy().catch(describeError)
    // CloudFormation decides whether the stack is gone, whatever the CDK reported.
    const stack = await this.#describe(StackName)
    if (stack === undefined) return
    const stuck: string[] = []
    for await (const page of paginateListStackResources({ client: this.#cloudFormation }, { StackName }))
      for (const resource of page.StackResourceSummaries ?? [])
        if (resource.ResourceStatus === 'DELETE_FAILED')
          stuck.push(
            `${resource.ResourceType} ${resource.PhysicalResourceId}: ${resource.ResourceStatusReason}`,
          )
    throw new CliError(stuck.join('\n  ') || failure || `Its status is ${stack.StackStatus}.`)
  }

  async #deleteWithoutCdk(StackName: string): Promise<void> {
    const client = this.#cloudFormation
    await client.send(new DeleteStackCommand({ StackName }))
    const waiter = { client, minDelay: 1, maxDelay: 10, maxWaitTime: 600 }
    // Ignore the waiter's error, which is a dump of responses. The stack's status explains a failure better.
    await waitUntilStackDeleteComplete(waiter, { StackName }).catch(() => undefined)
  }

  async #deleteBucket(Bucket: string): Promise<void> {
    const bucket = { Bucket, ExpectedBucketOwner: this.#target.account }
    try {
      for await (const { Contents = [] } of paginateListObjectsV2({ client: this.#s3 }, { ...bucket }))
        for (const { Key } of Contents) await this.#s3.send(new DeleteObjectCommand({ ...bucket, Key }))
      await this.#s3.send(new DeleteBucketCommand(bucket))
    } catch (error) {
      if (errorName(error) !== 'NoSuchBucket') throw error
    }
  }

  async #describe(StackName: string): Promise<Stack | undefined> {
    try {
      return (await this.#cloudFormation.send(new DescribeStacksCommand({ StackName }))).Stacks?.[0]
    } catch (error) {
      if (/^ValidationError.*does not exist/.test(String(error))) return undefined
      throw error
    }
  }
}

const CDK_FLAGS: Readonly<Record<'deploy' | 'destroy', readonly string[]>> = {
  deploy: ['--method', 'direct', '--require-approval', 'never', '--progress', 'events'],
  destroy: ['--force'],
}

const CDK_TIMEOUT_MINUTES = 20

/**
 * Runs the CDK's own command line on one stack. The process has ended when this settles.
 *
 * @throws CliError with the CDK's reasons, or the signal's reason
 */
async function runCdk(
  command: keyof typeof CDK_FLAGS,
  { stackName, assembly }: SynthesisedSuite,
  { profile, region, environment }: Target,
  signal?: AbortSignal,
): Promise<void> {
  signal?.throwIfAborted()
  const cdk = join(dirname(createRequire(import.meta.url).resolve('aws-cdk/package.json')), 'bin', 'cdk')
  const args = [cdk, command, stackName, '--app', assembly, '--no-notices', ...CDK_FLAGS[command]]
  if (profile !== undefined) args.push('--profile', profile)
  const child = spawn(process.execPath, args, {
    // The cdk.json of the user's project must not apply.
    cwd: assembly,
    env: {
      ...environment,
      AWS_REGION: region,
      CDK_HOME: join(assembly, '.cdk'),
      CDK_DISABLE_CLI_TELEMETRY: 'true',
      CDK_DISABLE_VERSION_CHECK: '1',
    },
    stdio: ['ignore', 'pipe', 'pipe'],
    // Ctrl-C goes to the terminal's whole process group, and must not end a deletion.
    detached: true,
    windowsHide: true,
    timeout: CDK_TIMEOUT_MINUTES * 60_000,
  })
  let printed = ''
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      printed += text
    })
  const kill = (): void => void child.kill()
  signal?.addEventListener('abort', kill)
  process.prependOnceListener('exit', kill)
  const [code] = await once(child, 'close').finally(() => {
    signal?.removeEventListener('abort', kill)
    process.off('exit', kill)
  })
  signal?.throwIfAborted()
  if (code === 0) return
  const outcome = child.killed ? `took more than ${CDK_TIMEOUT_MINUTES} minutes` : 'failed'
  throw new CliError([`cdk ${command} ${stackName} ${outcome}:`, ...failureLines(printed)].join('\n  '))
}

/** Picks from the CDK's output the first failed resources, which are the cause, and the summary at the end. */
export function failureLines(printed: string): string[] {
  const lines = stripVTControlCharacters(printed)
    .split('\n')
    .map((line) => line.replace(/\s+/g, ' ').trim())
    .filter((line) => line !== '' && !line.startsWith('at '))
  const causes = lines.filter((line) => line.includes('_FAILED') && !line.includes('creation cancelled'))
  return [...new Set([...causes.slice(0, 10), ...lines.slice(-8)])]
}
