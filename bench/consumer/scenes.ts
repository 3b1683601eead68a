import { ENVIRONMENT } from '../../lib/environment.js'
import { orderBatch } from '../shared/order-batch.js'
import { jsonResponse, type StubResponse, stubTable } from '../shared/stubs.js'

/** One batch, and the handlers that are compared on it. */
export interface Scene {
  /** Ends the names of its figures. */
  readonly suffix: string
  readonly batch: unknown
  /** Batches per round. */
  readonly invocations: number
  /** The file of each handler, by its name in the figures. The others are compared with the first. */
  readonly handlers: Readonly<Record<string, string>>
  /** @default - only those that every measured function has */
  readonly variables?: Readonly<Record<string, string>>
}

const INBOXES = { 'a hand-written inbox': 'hand-written-inbox', createConsumer: 'consumer' }

/** An ordered consumer needs what `addConsumer` sets. No message fails, so the queues are never called. */
const QUEUE_VARIABLES: Readonly<Record<string, string>> = {
  [ENVIRONMENT.consumerQueueArn]: 'arn:aws:sqs:us-east-1:111122223333:queue',
  [ENVIRONMENT.consumerQueueUrl]: 'http://127.0.0.1:1/111122223333/queue',
  [ENVIRONMENT.consumerDeadLetterQueueUrl]: 'http://127.0.0.1:1/111122223333/dead-letters',
  [ENVIRONMENT.consumerRetentionSeconds]: '1209600',
  [ENVIRONMENT.consumerMaxReceiveCount]: '1000',
  [ENVIRONMENT.retryGiveUpSeconds]: '86400',
  [ENVIRONMENT.retryBaseSeconds]: '5',
  [ENVIRONMENT.retryCapSeconds]: '900',
  [ENVIRONMENT.holdDeadlineSeconds]: '86400',
  [ENVIRONMENT.holdRetrySeconds]: '5',
}

export const USUAL_BATCH: Scene = {
  suffix: '',
  batch: orderBatch(),
  invocations: 20,
  handlers: {
    ...INBOXES,
    'createConsumer with order': 'consumer-with-order',
    'createConsumer with batch': 'batch-consumer',
    Powertools: 'powertools-consumer',
  },
}

const LARGE = { suffix: ' for 100 messages', batch: orderBatch(100), invocations: 2 }

export const SCENES: readonly Scene[] = [
  USUAL_BATCH,
  { suffix: ' for one message', batch: orderBatch(1), invocations: 50, handlers: INBOXES },
  { ...LARGE, handlers: INBOXES },
  {
    suffix: ' for ten events of one aggregate',
    batch: orderBatch(10, 1),
    invocations: 20,
    handlers: INBOXES,
  },
  {
    suffix: ' for ten outside effects',
    batch: orderBatch(),
    invocations: 10,
    handlers: { Powertools: 'powertools-outside', createConsumer: 'outside-consumer' },
  },
  {
    ...LARGE,
    handlers: { 'a hand-written order': 'hand-written-order', 'an ordered consumer': 'ordered-consumer' },
    variables: QUEUE_VARIABLES,
  },
  {
    ...LARGE,
    invocations: 1,
    handlers: { 'a hand-written claim': 'hand-written-outside', 'an outside consumer': 'outside-consumer' },
  },
  {
    ...LARGE,
    invocations: 1,
    handlers: { 'a hand-written save': 'hand-written-save', save: 'saving-consumer' },
  },
]

export function entryOf(file: string): string {
  return `bench/handlers/${file}.ts`
}

const emptyTable = stubTable([])

/**
 * A table that remembers nothing, so that every event is new. After its batch, an ordered consumer reads only positions,
 * to look for held events. That read finds each aggregate at its first version, as it would in a real table.
 */
export function forgetfulTable(operation: string, body: Buffer): StubResponse {
  if (operation !== 'BatchGetItem' || body.includes('"INBOX"')) return emptyTable(operation, body)
  const { RequestItems } = JSON.parse(body.toString('utf8')) as {
    readonly RequestItems: Readonly<Record<string, { readonly Keys: readonly object[] }>>
  }
  const position = { obVersion: { N: '1' }, obIndex: { N: '0' }, obCount: { N: '1' } }
  const responses = Object.entries(RequestItems).map(([table, { Keys }]) => [
    table,
    Keys.map((key) => ({ ...key, ...position })),
  ])
  return jsonResponse({ Responses: Object.fromEntries(responses) })
}
