import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CloudWatchClient, DescribeAlarmsCommand, type MetricAlarm } from '@aws-sdk/client-cloudwatch'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { SQSClient } from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { defineConsumer, Outbox } from 'serverless-outbox'
import {
  type DefinedConsumerProps,
  type MonitoringProps,
  OutboxConsumer,
  TransactionalOutbox,
  type TransactionalOutboxProps,
} from 'serverless-outbox/cdk'
import { onTestFinished, vi } from 'vitest'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import { runCli } from '../../support/cli/run-cli.js'
import { bundleFunction } from '../../support/cloud/bundle-function.js'
import { thingHappened } from '../../support/events.js'
import { followCloudClock } from '../../support/time/follow-cloud.js'

const mail = defineConsumer('Mail', { events: [thingHappened], effects: 'transaction' })

const HANDLER = `
  import { createConsumer, defineConsumer, PermanentError } from '../../../lib/index.js'
  import { thingHappened } from '../../support/events.js'
  const mail = defineConsumer('Mail', { events: [thingHappened], effects: 'transaction' })
  export const handler = createConsumer(mail, {
    [thingHappened.type]: ({ data }) => {
      if (data.text === 'crashes') process.exit(1)
      if (data.text === 'dies') throw new PermanentError('AddressRejected')
      if (data.text === 'fails') throw new Error('down')
    },
  })`

export interface ShopOptions {
  readonly props?: (stack: Stack) => TransactionalOutboxProps
  /** Adds the consumer `Mail` to the outbox, or to a stack `Mailing` that knows only the bus. */
  readonly consumer?: 'added' | 'standalone'
  readonly consumerProps?: (stack: Stack) => Pick<DefinedConsumerProps, 'encryptionKey' | 'fifo' | 'retry'>
}

export type Shop = Awaited<ReturnType<typeof setUpShop>>

function synthesise(
  folder: string,
  alarms: MonitoringProps['alarms'],
  { props, consumer, consumerProps }: ShopOptions,
): string {
  const app = new App({ outdir: join(folder, 'assembly'), context: { 'aws:cdk:enable-path-metadata': true } })
  const env = { region: 'us-east-1' }
  const shop = new Stack(app, 'Shop', { env })
  const handler = (stack: Stack) =>
    new LambdaFunction(stack, 'Handler', {
      runtime: Runtime.NODEJS_26_X,
      handler: 'index.handler',
      code: Code.fromAsset(join(folder, 'code')),
      timeout: Duration.seconds(30),
    })
  const outbox = new TransactionalOutbox(shop, 'Outbox', {
    verify: false,
    source: 'shop',
    monitoring: { alarms, topic: new Topic(shop, 'Pager') },
    ...props?.(shop),
  })
  if (consumer === 'added') outbox.addConsumer(mail, { handler: handler(shop), ...consumerProps?.(shop) })
  if (consumer === 'standalone') {
    const own = new Stack(app, 'Mailing', { env })
    new OutboxConsumer(own, 'Mail', mail, {
      eventBus: outbox.eventBus,
      source: 'shop',
      handler: handler(own),
      monitoring: { topic: new Topic(own, 'Pager') },
      ...consumerProps?.(own),
    })
  }
  return app.synth().directory
}

/** Deploys an outbox with the default alarms and thresholds, for one test. */
export async function setUpShop(options: ShopOptions) {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-recommended-'))
  if (options.consumer !== undefined)
    bundleFunction({ contents: HANDLER, resolveDir: import.meta.dirname }, join(folder, 'code'))
  const cloud = await startEnforcedCloud({
    assembly: synthesise(folder, undefined, options),
    streams: { shards: 1, shuffle: false, delayedTransactions: 0 },
  })
  followCloudClock(cloud)
  vi.stubEnv('AWS_ACCESS_KEY_ID', cloud.clientConfig.credentials.accessKeyId)
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', cloud.clientConfig.credentials.secretAccessKey)
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
  const cloudWatch = new CloudWatchClient(cloud.clientConfig)
  const queues = new SQSClient(cloud.clientConfig)
  onTestFinished(async () => {
    await cloud.stop()
    vi.unstubAllEnvs()
    for (const client of [documents, cloudWatch, queues]) client.destroy()
    await rm(folder, { recursive: true })
  })
  const tableName = cloud.physicalId('Shop/Outbox/Table')
  const outbox = new Outbox({ tableName, source: 'shop', client: documents })
  /** By the last part of their names. */
  const alarms = async (): Promise<Map<string, MetricAlarm>> => {
    const { MetricAlarms = [] } = await cloudWatch.send(new DescribeAlarmsCommand({ MaxRecords: 100 }))
    return new Map(
      MetricAlarms.map((alarm) => [alarm.AlarmName?.replace(/^.*[0-9A-F]{8}-/, '') ?? '', alarm]),
    )
  }
  await cloud.clock.advance('2m')
  return {
    cloud,
    documents,
    queues,
    tableName,
    /** The construct path of the function that keeps the consumer's dead letters. */
    keeper: `${options.consumer === 'standalone' ? 'Mailing' : 'Shop/Outbox'}/DeadLetterKeeper/Keeper`,
    alarms,
    /** The alarms that are on, and notify the topic. */
    paging: async () =>
      [...(await alarms())]
        .filter(([, { StateValue, AlarmActions }]) => StateValue === 'ALARM' && AlarmActions?.length === 1)
        .map(([name]) => name),
    publish: async (text: string, delaySeconds?: number) => {
      const availableAt =
        delaySeconds === undefined ? undefined : new Date(cloud.clock.now() + delaySeconds * 1_000)
      // A retried event's age comes from its ID, which must therefore have the cloud's time.
      const time = cloud.clock.now()
      const date = vi.spyOn(Date, 'now').mockReturnValue(time)
      const event = thingHappened.create({ aggregateId: text, data: { text }, availableAt })
      date.mockRestore()
      await outbox.transact((tx) => tx.publish(event))
      return event
    },
    run: (command: string) =>
      runCli(
        [...command.split(' '), '--endpoint-url', cloud.endpoint, '--region', cloud.region],
        async () => 'y',
      ),
    switchTo: (set: MonitoringProps['alarms']) => cloud.deploy(synthesise(folder, set, options)),
  }
}
