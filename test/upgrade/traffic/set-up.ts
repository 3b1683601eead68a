import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { GetQueueAttributesCommand, SQSClient } from '@aws-sdk/client-sqs'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { AttributeType, Table } from 'aws-cdk-lib/aws-dynamodb'
import { Code } from 'aws-cdk-lib/aws-lambda'
import { Topic } from 'aws-cdk-lib/aws-sns'
import * as library from 'serverless-outbox'
import * as constructs from 'serverless-outbox/cdk'
import { expect, onTestFinished, vi } from 'vitest'
import { run } from '../../../cli/commands/run.js'
import { signIn } from '../../../cli/test/commands/set-up.js'
import { OWNER_INDEX } from '../../../lib/store/layout.js'
import { systemClock } from '../../../lib/util/clock.js'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import { FakeProvider } from '../../patterns/fake-provider.js'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { bundleFunction } from '../../support/cloud/bundle-function.js'
import {
  LAST_RELEASE,
  releaseCode,
  releaseConstructs,
  releaseFolder,
  releaseModules,
} from '../../support/earlier-releases.js'
import { define, type Request } from './definitions.js'
import type { PropsOf, UpgradedStack } from './stacks.js'

interface Command {
  readonly run: typeof run
  readonly systemClock: typeof systemClock
}

/** Everything that comes from one version of the package. */
export interface Version extends Command {
  readonly name: string
  readonly library: Pick<typeof library, 'defineEvent' | 'defineConsumer'>
  readonly constructs: typeof constructs
  /** The folder with the app's functions. */
  readonly code: string
}

function bundle(alias?: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'outbox-upgrade-'))
  bundleFunction('test/upgrade/traffic/functions.ts', folder, alias)
  return folder
}

export const today: Version = { name: 'today', library, constructs, run, systemClock, code: bundle() }

export const released: Version = {
  name: LAST_RELEASE,
  library: await releaseCode(),
  constructs: await releaseConstructs(),
  ...(await releaseModules<Command>(LAST_RELEASE, ['cli/commands/run', 'lib/util/clock'])),
  code: bundle({ 'serverless-outbox': join(releaseFolder(), 'lib/index.ts') }),
}

export const isNoteTable = (logicalId: string): boolean => logicalId.startsWith('OutboxFailureNotes')

/** Each round's name, and the version that it deploys. */
export const ROUNDS = [
  ['upgrade', today],
  ['rollback', released],
] as const

/** The consumer `Ledger` is in a second stack, so the upgrade also has to keep the first one's exports. */
function synthesise(version: Version, propsOf: PropsOf, hasPayments: boolean): string {
  const { TransactionalOutbox, RateLimit } = version.constructs
  const { ledger, mail, totals, pay } = define(version.library)
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const [shop, team] = [new Stack(app, 'Shop'), new Stack(app, 'Team')]
  const outbox = new TransactionalOutbox(shop, 'Outbox', propsOf(new Topic(shop, 'Alarms')))
  const effects = new Table(shop, 'Effects', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    timeToLiveAttribute: 'expiresAt',
  })
  const functionOf = (stack: Stack, ROLE: string) => {
    const handler = handlerFunction(stack, `${ROLE}Function`, {
      code: Code.fromAsset(version.code),
      timeout: Duration.seconds(30),
      // Just after a release, both versions have the same code. The variable makes the deployment update it anyway.
      environment: { ROLE, VERSION: version.name, EFFECTS_TABLE: effects.tableName },
    })
    effects.grant(handler, 'dynamodb:UpdateItem')
    return handler
  }
  outbox.grantReadWrite(functionOf(shop, 'Writer'))
  outbox.addConsumer(ledger, { handler: functionOf(team, 'Ledger') })
  outbox.addConsumer(totals, { handler: functionOf(shop, 'Totals'), fifo: true, inbox: { table: effects } })
  const rateLimit = new RateLimit(shop, 'Provider', { events: 2, per: Duration.seconds(1) })
  outbox.addConsumer(mail, { handler: functionOf(shop, 'Mail'), rateLimit })
  if (hasPayments) {
    const handler = functionOf(shop, 'Pay')
    outbox.grantReadWrite(handler)
    outbox.addConsumer(pay, {
      handler,
      // Only a rate limit can be paused.
      rateLimit: new RateLimit(shop, 'Charges', { events: 10, per: Duration.seconds(1) }),
      // A failed try is still waiting when a deployment has ended.
      retry: { backoffBase: Duration.minutes(10) },
    })
  }
  // The local cloud gives out only the credentials of functions.
  outbox.grantOnCall(handlerFunction(shop, 'OnCall').role ?? expect.unreachable())
  return app.synth().directory
}

/**
 * Deploys the stack with the last release, in a local cloud that enforces IAM. It stops with the test.
 *
 * @param hasPayments adds the consumer `Pay`, which calls `provider`
 */
export async function setUpReleasedApp(stack: UpgradedStack, hasPayments = false) {
  const provider: FakeProvider = new FakeProvider(() => cloud.clock.now())
  const cloud = await startEnforcedCloud({
    assembly: synthesise(released, stack.released, hasPayments),
    outsideApis: (request) => provider.answer(request),
  })
  const documents = DynamoDBDocument.from(new DynamoDBClient(cloud.clientConfig))
  const sqs = new SQSClient(cloud.clientConfig)
  onTestFinished(async () => {
    vi.restoreAllMocks()
    await cloud.stop()
    for (const client of [documents, sqs]) client.destroy()
  })
  for (const { systemClock } of [released, today]) {
    vi.spyOn(systemClock, 'now').mockImplementation(cloud.clock.now)
    vi.spyOn(systemClock, 'sleep').mockImplementation((duration) => cloud.clock.advance(duration))
  }
  let deployed = released
  /** The requests by the IDs of their events. */
  const written = new Map<unknown, Request & { readonly writtenAt: number }>()

  /** Returns the event's ID. */
  async function write(request: Request): Promise<unknown> {
    const result = await cloud.invoke('Shop/WriterFunction', request)
    if (result.kind !== 'success') expect.unreachable(JSON.stringify(result))
    written.set(result.payload, { ...request, writtenAt: cloud.clock.now() })
    return result.payload
  }

  /** Runs this version's command as the on-call role. */
  async function runCommand(version: Version, ...words: string[]) {
    await signIn(cloud, 'Shop/OnCall')
    const lines: string[] = []
    const print = (line: string) => void lines.push(line)
    const place = ['--stack', 'Shop', '--endpoint-url', cloud.endpoint, '--region', cloud.region]
    const code = await version.run([...words, ...place], { out: print, error: print })
    return { code, output: lines.join('\n') }
  }

  let busyVersion = 0
  const writeNext = () => write({ aggregateId: 'busy', aggregateVersion: ++busyVersion })

  return {
    cloud,
    provider,
    documents,
    runCommand,
    written,
    /** The consumers that were told to run an aggregate's version 1 again, by the aggregate. */
    secondRuns: new Map<string, readonly string[]>(),
    writtenSince: (time: number) => [...written.values()].filter(({ writtenAt }) => writtenAt >= time).length,
    write,
    /** Each change of a resource waits for one event, and runs while the next one is written. */
    async deployUnderTraffic(version: Version) {
      const propsOf = version === today ? (stack.upgraded ?? stack.released) : stack.released
      const assembly = synthesise(version, propsOf, hasPayments)
      let running = writeNext()
      const changes = await cloud.deploy(assembly, {
        onChange: async ({ type }) => {
          if (/^AWS::(CloudWatch|Logs)::/.test(type)) return
          await running
          running = writeNext()
        },
      })
      await running
      if (version !== deployed)
        expect(changes).toContainEqual(
          expect.objectContaining({ logicalId: cloud.logicalId('Shop/WriterFunction'), action: 'updated' }),
        )
      deployed = version
      return changes
    },
    /** Runs a command of the version that is deployed, as the on-call role. Returns its output. */
    async command(...words: string[]): Promise<string> {
      const { code, output } = await runCommand(deployed, ...words)
      expect(code, output).toBe(0)
      return output
    },
    /** The items of this table whose partition key has this prefix. */
    async itemsIn(path: string, prefix = '') {
      const { Items = [] } = await documents.scan({ TableName: cloud.physicalId(path) })
      return Items.filter(({ pk }) => pk.startsWith(prefix))
    },
    /** The versions that this consumer has handled, by aggregate and in the order of their effects. */
    async effectsOf(consumer: string): Promise<Record<string, number[]>> {
      const { Items = [] } = await documents.scan({ TableName: cloud.physicalId('Shop/Effects') })
      return Object.fromEntries(
        Items.filter(({ pk }) => pk === consumer).map(({ sk, versions }) => [sk, versions]),
      )
    },
    /** The charges that `Pay` has saved, by the ID of the order's event. */
    async savedCharges(): Promise<Record<string, string[]>> {
      const { Items = [] } = await documents.query({
        TableName: cloud.physicalId('Shop/Outbox/Table'),
        KeyConditionExpression: 'pk = :pk',
        ExpressionAttributeValues: { ':pk': 'PAYMENT' },
      })
      return Object.fromEntries(Items.map(({ sk, chargeIds }) => [sk, chargeIds]))
    },
    /** The aggregate of each note of a failing event, in both stacks. */
    async notedAggregates(): Promise<string[]> {
      const tables = cloud.resources('AWS::DynamoDB::Table').filter(({ logicalId }) => isNoteTable(logicalId))
      const scans = await Promise.all(tables.map(({ ref }) => documents.scan({ TableName: ref })))
      return scans.flatMap(({ Items = [] }) => Items.map(({ aggregateId }) => aggregateId))
    },
    async countIndexed(): Promise<number | undefined> {
      return (
        await documents.scan({ TableName: cloud.physicalId('Shop/Outbox/Table'), IndexName: OWNER_INDEX })
      ).Count
    },
    /** How many events the writer has counted in its own item. */
    async countedEvents(): Promise<unknown> {
      const Key = { pk: 'COUNT', sk: 'COUNT' }
      const { Item } = await documents.get({ TableName: cloud.physicalId('Shop/Outbox/Table'), Key })
      return Item?.['events']
    },
    /** The number of messages in each queue that has any, by the queue's logical ID without its hash. */
    async queued(): Promise<Record<string, number>> {
      const counts: Record<string, number> = {}
      for (const { logicalId } of cloud.resources('AWS::SQS::Queue')) {
        const { Attributes = {} } = await sqs.send(
          new GetQueueAttributesCommand({
            QueueUrl: cloud.physicalId(logicalId),
            AttributeNames: ['ApproximateNumberOfMessages', 'ApproximateNumberOfMessagesNotVisible'],
          }),
        )
        const count = Object.values(Attributes).reduce((sum, part) => sum + Number(part), 0)
        // The heartbeat's message is no event.
        if (count > 0 && !logicalId.includes('Heartbeat')) counts[logicalId.slice(0, -8)] = count
      }
      return counts
    },
  }
}

export type ReleasedApp = Awaited<ReturnType<typeof setUpReleasedApp>>
