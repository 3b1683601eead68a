import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CloudWatchClient, DescribeAlarmsCommand } from '@aws-sdk/client-cloudwatch'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { paginateListObjectsV2, S3Client } from '@aws-sdk/client-s3'
import { SQSClient } from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient, paginateScan } from '@aws-sdk/lib-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { defineConsumer, Outbox } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, onTestFinished, vi } from 'vitest'
import { parseKeptKey } from '../../lib/dead-letter/kept-letter.js'
import { chunk } from '../../lib/util/collections.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { runInShop } from '../support/cli/run-cli.js'
import { bundleFunction } from '../support/cloud/bundle-function.js'
import { thingHappened } from '../support/events.js'
import { followCloudClock } from '../support/time/follow-cloud.js'

/** `Mail` and `Audit` are in the outbox's stack `Shop`. `Ledger` is ordered, and `Feed` has a FIFO queue. */
const CONSUMERS = {
  Mail: { stack: 'Shop' },
  Audit: { stack: 'Shop' },
  Feed: { stack: 'Shop', fifo: true },
  Ledger: { stack: 'Books', order: 'fromFirst' },
} as const

export type ConsumerName = keyof typeof CONSUMERS

export const pathOf = (name: ConsumerName): string =>
  name === 'Ledger' ? 'Books/Ledger' : `Shop/Outbox/${name}`

/** Rejects every event until it is fixed. Then it counts its effects. */
const HANDLER = `
  import { createConsumer, defineConsumer, PermanentError } from '../../lib/index.js'
  import { thingHappened } from '../support/events.js'
  const { NAME, ORDER, IS_FIXED } = process.env
  const definition = defineConsumer(NAME, { events: [thingHappened], effects: 'transaction', order: ORDER })
  export const handler = createConsumer(definition, {
    [thingHappened.type]: (event, tx) => {
      if (IS_FIXED !== 'true') throw new PermanentError('AddressRejected')
      tx.update({
        Key: { pk: 'EFFECT#' + NAME, sk: event.eventId },
        UpdateExpression: 'ADD effects :one',
        ExpressionAttributeValues: { ':one': 1 },
      })
    },
  })`

export interface Release {
  readonly compact: boolean
  readonly isFixed?: boolean
}

function synthesise(folder: string, names: readonly ConsumerName[], { compact, isFixed }: Release): string {
  const outdir = join(folder, `${compact}-${isFixed}`)
  const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
  const env = { region: 'us-east-1' }
  const stacks = { Shop: new Stack(app, 'Shop', { env }), Books: new Stack(app, 'Books', { env }) }
  const outbox = new TransactionalOutbox(stacks.Shop, 'Outbox', {
    verify: false,
    source: 'shop',
    compact,
    encryptionKey: new Key(stacks.Shop, 'Key'),
    sweeper: { interval: Duration.hours(1) },
    monitoring: { topic: new Topic(stacks.Shop, 'Pager') },
  })
  for (const name of names) {
    const { stack, order, fifo } = { order: undefined, fifo: undefined, ...CONSUMERS[name] }
    const handler = new LambdaFunction(stacks[stack], `${name}Handler`, {
      runtime: Runtime.NODEJS_26_X,
      handler: 'index.handler',
      code: Code.fromAsset(join(folder, 'code')),
      timeout: Duration.seconds(30),
      environment: { NAME: name, IS_FIXED: String(isFixed), ...(order && { ORDER: order }) },
    })
    const definition = defineConsumer(name, { events: [thingHappened], effects: 'transaction', order })
    outbox.addConsumer(definition, { handler, fifo, inbox: { table: outbox.table } } as never)
    outbox.table.grant(handler, 'dynamodb:UpdateItem')
  }
  return app.synth().directory
}

/** Deploys an outbox with a key and these consumers, with IAM enforced, for one test. */
export async function setUpShop(names: readonly ConsumerName[], release: Release) {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-compact-'))
  bundleFunction({ contents: HANDLER, resolveDir: import.meta.dirname }, join(folder, 'code'))
  const cloud = await startEnforcedCloud({ assembly: synthesise(folder, names, release) })
  followCloudClock(cloud)
  vi.stubEnv('AWS_ACCESS_KEY_ID', cloud.clientConfig.credentials.accessKeyId)
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', cloud.clientConfig.credentials.secretAccessKey)
  const client = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
  const sqs = new SQSClient(cloud.clientConfig)
  const s3 = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
  const cloudWatch = new CloudWatchClient(cloud.clientConfig)
  onTestFinished(async () => {
    await cloud.stop()
    vi.unstubAllEnvs()
    for (const each of [client, sqs, s3, cloudWatch]) each.destroy()
    await rm(folder, { recursive: true })
  })
  const TableName = cloud.physicalId('Shop/Outbox/Table')
  const outbox = new Outbox({ tableName: TableName, source: 'shop', client })
  const run = (command: string) => runInShop(cloud, command.split(' '))
  await cloud.clock.advance('2m')
  return {
    cloud,
    sqs,
    run,
    deploy: (next: Release, onChange?: () => Promise<void>) =>
      cloud.deploy(synthesise(folder, names, next), { onChange }),
    /** Publishes the first event of that many new aggregates, and returns their IDs. */
    publish: async (count: number): Promise<string[]> => {
      const events = Array.from({ length: count }, () =>
        thingHappened.create({
          aggregateId: crypto.randomUUID(),
          aggregateVersion: 1,
          data: { text: 'Zoë 😀' },
        }),
      )
      for (const some of chunk(events, 50)) await outbox.transact((tx) => tx.publish(...some))
      return events.map(({ eventId }) => eventId)
    },
    /** How many events the consumer's bucket has. One that the bus delivered twice has two letters, but no letter has two objects. */
    kept: async (name: ConsumerName): Promise<number> => {
      const Bucket = cloud.physicalId(`${pathOf(name)}/DeadLetterBucket`)
      const letters = []
      for await (const { Contents = [] } of paginateListObjectsV2({ client: s3 }, { Bucket }))
        letters.push(...Contents.map(({ Key = '' }) => parseKeptKey(Key)))
      expect(new Set(letters.map((letter) => letter?.messageId)).size).toBe(letters.length)
      return new Set(letters.map((letter) => letter?.tags?.event)).size
    },
    /** The IDs of the events that `outbox list` shows as dead, sorted. It must show each letter once. */
    listed: async (name: ConsumerName): Promise<string[]> => {
      const { out } = await run(`list --status dead --consumer ${name} --limit 5000 --json`)
      const letters: { messageId: string; eventId: string }[] = JSON.parse(out).events
      expect(new Set(letters.map(({ messageId }) => messageId)).size).toBe(letters.length)
      return [...new Set(letters.map(({ eventId }) => eventId))].sort()
    },
    /** An event's ID for each effect that it has had, sorted. */
    effects: async (name: ConsumerName): Promise<string[]> => {
      const ids: string[] = []
      for await (const { Items = [] } of paginateScan({ client }, { TableName, ConsistentRead: true }))
        for (const { pk, sk, effects } of Items)
          if (pk === `EFFECT#${name}`) ids.push(...Array(effects).fill(sk))
      return ids.sort()
    },
    /** The alarms that are on and notify the topic, such as `Mail consumer-stalled`. */
    paging: async (): Promise<string[]> => {
      const { MetricAlarms = [] } = await cloudWatch.send(new DescribeAlarmsCommand({ MaxRecords: 100 }))
      return MetricAlarms.filter(
        ({ StateValue, AlarmActions }) => StateValue === 'ALARM' && AlarmActions?.length === 1,
      )
        .map(({ AlarmName = '' }) => AlarmName.replace(/^.*-(\w+)-[0-9A-F]{8}-/, '$1 '))
        .sort()
    },
  }
}
