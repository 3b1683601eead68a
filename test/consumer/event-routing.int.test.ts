import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { ReceiveMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { App, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer } from 'serverless-outbox'
import { type DefinedConsumerProps, OutboxConsumer } from 'serverless-outbox/cdk'
import type { LocalCloud } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { REPLAY_MARK } from '../../lib/store/layout.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { orderPaid } from '../support/events.js'

const SOURCE = 'orders'
const MARK = 'received '
const HANDLER = `export async function handler({ Records }) {
  for (const { body, attributes } of Records)
    console.log(${JSON.stringify(MARK)} + JSON.stringify({ body, group: attributes.MessageGroupId }))
}`

/** A message as the handler received it. */
interface Received {
  readonly body: string
  readonly group?: string
}

interface Setup {
  readonly cloud: LocalCloud
  /** Puts events on the bus, and waits until the cloud is idle. */
  readonly publish: (...events: readonly PublishedEvent[]) => Promise<void>
  /** The messages that a consumer's handler has received so far. */
  readonly received: (consumer: string) => readonly Received[]
}

interface PublishedEvent {
  readonly type: string
  readonly detail: string
  readonly resources?: readonly string[]
}

interface Consumer extends Pick<DefinedConsumerProps, 'replays' | 'filter' | 'fifo'> {
  /** @default - only `OrderPaid` */
  readonly allEventsOf?: string
}

/** Deploys a bus with consumers that log their messages. The cloud stops after the test. */
async function setUp(consumers: Readonly<Record<string, Consumer>>): Promise<Setup> {
  const directory = await mkdtemp(join(tmpdir(), 'outbox-consumers-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const code = join(directory, 'handler')
  await mkdir(code)
  await writeFile(join(code, 'index.mjs'), HANDLER)

  const app = new App({ outdir: join(directory, 'out'), context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Shop')
  const eventBus = new EventBus(stack, 'Bus', { eventBusName: 'company' })
  for (const [id, { allEventsOf, ...props }] of Object.entries(consumers)) {
    const handler = new LambdaFunction(stack, `${id}Handler`, {
      runtime: Runtime.NODEJS_26_X,
      handler: 'index.handler',
      code: Code.fromAsset(code),
    })
    const definition = defineConsumer(id, { events: [orderPaid], allEventsOf, effects: 'repeatable' })
    new OutboxConsumer(stack, id, definition, {
      ...props,
      handler,
      eventBus,
      source: SOURCE,
      monitoring: false,
    })
  }
  app.synth()

  const cloud = await startEnforcedCloud({ assembly: join(directory, 'out') })
  const events = new EventBridgeClient(cloud.clientConfig)
  onTestFinished(async () => {
    await cloud.stop()
    events.destroy()
  })
  return {
    cloud,
    publish: async (...published) => {
      const Entries = published.map(({ type, detail, resources = [] }) => ({
        EventBusName: 'company',
        Source: SOURCE,
        DetailType: type,
        Detail: detail,
        Resources: [...resources],
      }))
      const { FailedEntryCount } = await events.send(new PutEventsCommand({ Entries }))
      if (FailedEntryCount !== 0) throw new Error(`${FailedEntryCount} entries failed`)
      await cloud.quiet()
    },
    received: (consumer) =>
      cloud.logLines(`Shop/${consumer}Handler`).flatMap((line) => {
        const at = line.indexOf(MARK)
        return at < 0 ? [] : [JSON.parse(line.slice(at + MARK.length)) as Received]
      }),
  }
}

const detailOf = (eventId: string, aggregateId: string, cents = 100): string =>
  `{"metadata":{"eventId":"${eventId}","aggregateType":"Order","aggregateId":"${aggregateId}"},"data":{"cents":${cents}}}`

const eventIds = (messages: readonly { readonly body: string }[]): unknown[] =>
  messages.map(({ body }) => {
    const message = JSON.parse(body)
    return (message.detail ?? message).metadata.eventId
  })

it('each consumer receives only the events that match its filter, and replays only with `replays: true`', async () => {
  const { publish, received } = await setUp({
    Named: {},
    Everything: { allEventsOf: 'Order', replays: true },
    Large: { filter: { data: { cents: [{ numeric: ['>', 100] }] } } },
  })

  await publish(
    { type: 'OrderPaid', detail: detailOf('1', 'a') },
    { type: 'OrderPlaced', detail: detailOf('2', 'a') },
    { type: 'OrderPaid', detail: detailOf('3', 'a'), resources: [REPLAY_MARK] },
    { type: 'OrderPaid', detail: detailOf('4', 'a', 101), resources: ['arn:aws:s3:::invoices'] },
  )

  expect(eventIds(received('Named')).toSorted()).toEqual(['1', '4'])
  expect(eventIds(received('Everything')).toSorted()).toEqual(['1', '2', '3', '4'])
  expect(eventIds(received('Large'))).toEqual(['4'])
})

it('a FIFO queue drops a duplicate, and groups messages by aggregate', async () => {
  const { publish, received } = await setUp({ Ordered: { fifo: true } })
  const first = { type: 'OrderPaid', detail: detailOf('1', 'a') }

  await publish(first)
  await publish(first)
  await publish(
    { type: 'OrderPaid', detail: detailOf('2', 'a') },
    { type: 'OrderPaid', detail: detailOf('3', 'b') },
  )

  const messages = received('Ordered')
  expect(messages.filter(({ group }) => group === 'a').map(({ body }) => body)).toEqual([
    detailOf('1', 'a'),
    detailOf('2', 'a'),
  ])
  expect(messages.filter(({ group }) => group === 'b').map(({ body }) => body)).toEqual([detailOf('3', 'b')])
  expect(messages).toHaveLength(3)
})

it('an event without an aggregate goes to the undelivered queue of a FIFO consumer', async () => {
  const { cloud, publish, received } = await setUp({
    Ordered: { fifo: true },
  })
  const detail = '{"metadata":{"eventId":"1"},"data":{}}'

  await publish({ type: 'OrderPaid', detail })

  expect(received('Ordered')).toEqual([])
  const queues = new SQSClient(cloud.clientConfig)
  onTestFinished(() => queues.destroy())
  const QueueUrl = cloud.physicalId('Shop/Ordered/UndeliveredQueue')
  const { Messages } = await queues.send(new ReceiveMessageCommand({ QueueUrl }))
  expect(Messages).toHaveLength(1)
  expect(JSON.parse(Messages?.[0]?.Body ?? '')).toMatchObject({ detail: JSON.parse(detail) })
})
