import { readFileSync } from 'node:fs'
import { type Message, SQSClient } from '@aws-sdk/client-sqs'
import { PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { afterAll, afterEach, beforeEach, vi } from 'vitest'
import { z } from 'zod'
import { HandledRuns } from '../../cli/commands/replay/again/handled-runs.js'
import { DEFAULT_INBOX_TTL_SECONDS } from '../../lib/environment.js'
import {
  type ConsumedEvent,
  type ConsumerHandler,
  createConsumer,
  defineConsumer,
  defineEvent,
  type HandlerResult,
  Outbox,
  type OutboxEvent,
  type Save,
} from '../../lib/index.js'
import { sqsEvent } from '../../lib/testing/index.js'
import { type EngineTable, type Layout, useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { capturedOutput } from '../support/output.js'

export type Engine = ReturnType<typeof useDynamoDbEngine>
export type Item = Record<string, string | number>

export interface Recording {
  /** The rows of one transaction: two events of version 1, and one of version 2. */
  readonly rows: readonly Item[]
  /** The rows of a transaction that the formats number differently: version 2, no version, version 1. */
  readonly mixed: readonly Item[]
  /** The inbox record of a consumer that crashed during the first event's effect. */
  readonly inProgress: Item
  /** Since format 3: the rows of 5 euros from a writer that converts them to cents, and of 500 cents as text. */
  readonly transformed?: readonly Item[]
  /** Since format 3: the inbox of an ordered consumer that has handled `rows` but the last, and holds version 3. */
  readonly holding?: readonly Item[]
  /** Since format 3: the records of a drop and of a skip. */
  readonly operated?: readonly Item[]
  /** Since format 3: the record of an idempotency key. */
  readonly request?: Item
  /** Since format 11: the record of a tenant's key, whose call had no result. */
  readonly tenantRequest?: Item
  /** Since format 3: the count of a message's tries after `giveUpAfter`. */
  readonly tries?: Item
  /** Since format 4: the inbox of an ordered consumer, after the last of `rows` has failed as a copy. */
  readonly failing?: readonly Item[]
  /** Since format 4: the inbox of a consumer that does not wait, after the first of `rows`. */
  readonly unheld?: readonly Item[]
  /** Since format 4: the inbox of a consumer with `order: 'fromHere'`, after the first of `rows` has failed. */
  readonly unstarted?: readonly Item[]
  /** Since format 4: the inbox of a definition without `order`, after the first of `rows`. */
  readonly unordered?: readonly Item[]
  /** Since format 4: the record which says that `outbox recover` has copied a former inbox. */
  readonly recovered?: readonly Item[]
  /** Since format 12: a published row that has its TTL, and stays in the index for the scheduled check. */
  readonly indexed?: Item
  /** Since format 4: a dead letter in the bucket. */
  readonly kept?: { readonly key: string; readonly content: string }
  /** What the commands wrote in a local cloud: `replay` and `verify --resend` in format 5, `redrive` in 6, and `replay` in 13. */
  readonly replays?: Readonly<Record<string, Item>>
  /** Since format 6: what `drop` wrote in a local cloud for an event that never reached its consumer. */
  readonly droppedMissing?: Item
  /** Since format 11: items of the app, after a `tx.put` and a `tx.update` that had not read them. */
  readonly user?: { readonly unread: readonly Item[] }
  /** Since format 11: the inbox record of an outside effect whose first try has failed. */
  readonly failedTry?: Item
  /** Since format 11: the position of an aggregate that has started again at version 1, a minute after `rows`. */
  readonly stopped?: readonly Item[]
  /** Since format 11: the row of an event that is due at `NOW + MINUTE`. */
  readonly scheduled?: readonly Item[]
  /** Since format 12: an outside effect's record after a wait for a turn, after a pause, and after a try with consent. */
  readonly unfinished?: Readonly<Record<'waited' | 'paused' | 'included', Item | undefined>>
  /** Since format 12: the attributes of a message that a command has sent, without and with `--include-old`. */
  readonly marks?: Readonly<Record<'sentAgain' | 'included' | 'replay', Record<string, string>>>
  /** Since format 13: the note of the first row's failed try. It has a table of its own. */
  readonly failure?: { readonly note?: Item }
  /** Since format 13: an outside effect's record after its handler has returned. */
  readonly completed?: Item
  /** Since format 13: that record after a handler that has called `save`. */
  readonly saved?: Item
  /** Since format 13: the inbox after `replay --again` has reopened the outside effect of the first row, a minute later. */
  readonly reopenedEffect?: readonly Item[]
  /** Since format 13: the same for a transaction, whose event was then sent. */
  readonly reopenedTransaction?: readonly Item[]
  /** Since format 13: the entry and the head of the log, after that outside effect was reopened. */
  readonly secondRunLog?: readonly Item[]
  /** Since format 13: the record that drops all timers of a type. */
  readonly droppedTimers?: Item
  /** Since format 13: the first row's dead letter, by its reason. */
  readonly deadLetters?: Readonly<Record<string, Pick<Message, 'Body' | 'MessageAttributes'>>>
  /** Since format 9: the items of a rate limit's table. */
  readonly rateLimit?: Readonly<Record<string, Item>>
}

export const NOW = 4_000_000_000_000
export const MINUTE = 60_000
export const context = { getRemainingTimeInMillis: () => MINUTE }
export const succeeded = { batchItemFailures: [] }

/** Starts a DynamoDB engine, stops the clock at `NOW`, and lets every call to SQS succeed. */
export function setUpFormats(): Engine {
  capturedOutput()
  const sqs = mockClient(SQSClient)
  sqs.onAnyCommand().resolves({})
  afterAll(() => sqs.restore())
  beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'], now: NOW }))
  afterEach(() => void vi.useRealTimers().unstubAllEnvs())
  return useDynamoDbEngine()
}

/** JSON has no bytes, so a recording has `{ base64 }` in their place. */
export const recording = (format: number): Recording =>
  JSON.parse(readFileSync(new URL(`formats/${format}.json`, import.meta.url), 'utf8'), (_, value) =>
    value?.base64 === undefined ? value : new Uint8Array(Buffer.from(value.base64, 'base64')),
  )

/** A new table that has these items. */
export async function tableWith(
  engine: Engine,
  stored: readonly (Item | undefined)[] = [],
  layout?: Layout,
): Promise<EngineTable> {
  const table = await engine.table(layout)
  for (const Item of stored) await table.client.send(new PutCommand({ TableName: table.tableName, Item }))
  return table
}

export const changed = defineEvent('Changed', {
  version: 1,
  aggregateType: 'Thing',
  schema: z.object({ step: z.int() }),
})

export const items = async ({ client, tableName }: EngineTable): Promise<Item[]> =>
  (await client.send(new ScanCommand({ TableName: tableName }))).Items ?? []

export const paid = (total: z.ZodType) =>
  defineEvent('Paid', { version: 1, aggregateType: 'Order', schema: z.object({ total }) })
export const inCents = z.number().transform((euros) => euros * 100)

export function write(engine: Engine, versions: readonly (number | undefined)[]): Promise<Item[]> {
  const events = versions.map((aggregateVersion, step) =>
    changed.create({ aggregateId: 'a', aggregateVersion, data: { step } }),
  )
  return commit(engine, events)
}

export async function commit(engine: Engine, events: readonly OutboxEvent[]): Promise<Item[]> {
  const table = await engine.table()
  const outbox = new Outbox({ tableName: table.tableName, client: table.client, source: 'things' })
  await outbox.transact((tx) => tx.publish(...events))
  const rows = await items(table)
  return events.flatMap(({ eventId }) => rows.filter(({ sk }) => sk === eventId))
}

export function batchOf(rows: readonly Item[], options?: Parameters<typeof sqsEvent>[1]) {
  const envelope = { version: '0', id: '1', account: '111122223333', region: 'eu-west-1', resources: [] }
  return sqsEvent(
    rows.map(({ obSource, obType, obTime, obDetail }) => ({
      ...envelope,
      source: String(obSource),
      'detail-type': String(obType),
      time: String(obTime),
      detail: JSON.parse(String(obDetail)),
    })),
    options,
  )
}

/** The first row's message, as a command sends it. */
export function markedBatch(rows: readonly Item[], mark: Record<string, string> = {}) {
  const messageAttributes = Object.fromEntries(
    Object.entries(mark).map(([name, stringValue]) => [name, { dataType: 'String', stringValue }]),
  )
  return { Records: batchOf(rows.slice(0, 1)).Records.map((record) => ({ ...record, messageAttributes })) }
}

/** The table that a consumer's construct would give it, and its queue. */
type Deployment = EngineTable & { readonly queueArn?: string }

/** Creates a consumer with the variables of its construct. It gives up on a message after a day. */
function deploy(
  { tableName, keys, queueArn = 'arn:aws:sqs:us-east-1:111122223333:queue' }: Deployment,
  create: () => ConsumerHandler,
  more: Record<string, string | number> = {},
): ConsumerHandler {
  const variables = {
    OUTBOX_INBOX_TABLE_NAME: tableName,
    OUTBOX_INBOX_PARTITION_KEY: keys.partitionKey,
    OUTBOX_INBOX_SORT_KEY: keys.sortKey ?? '',
    OUTBOX_RETRY_GIVE_UP_SECONDS: 86_400,
    OUTBOX_RETRY_BASE_SECONDS: 10,
    OUTBOX_RETRY_CAP_SECONDS: 900,
    OUTBOX_CONSUMER_RETENTION_SECONDS: 14 * 86_400,
    OUTBOX_CONSUMER_MAX_RECEIVE_COUNT: 1_000,
    OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN: queueArn,
    OUTBOX_CONSUMER_QUEUE_URL: 'queue',
    OUTBOX_CONSUMER_DEAD_LETTER_QUEUE_URL: 'dead',
    ...more,
  }
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, String(value))
  try {
    return create()
  } finally {
    vi.unstubAllEnvs()
  }
}

const events = [changed]

export const mailer = (
  table: Deployment,
  effect: (event: ConsumedEvent, save: Save) => HandlerResult,
  variables?: Record<string, string>,
) =>
  deploy(
    table,
    () =>
      createConsumer(
        defineConsumer('mailer', { events, effects: 'outside' }),
        { Changed: effect },
        { client: table.client },
      ),
    variables,
  )

/** The runs that `replay --again` finds in this consumer's inbox. Times are milliseconds since the epoch. */
export const runsIn = (table: EngineTable, name: string, since: number, until: number) =>
  new HandledRuns(
    { documents: table.client },
    { name, inbox: { ...table, ttlSeconds: DEFAULT_INBOX_TTL_SECONDS } },
    { since: new Date(since).toISOString(), until: new Date(until).toISOString() },
  )

/** What the commands know of an outbox that has this table. */
export const deploymentOn = (table: EngineTable) => ({
  clients: { documents: table.client, region: async () => 'eu-west-1' },
  outbox: { ...table, name: 'things', environment: {} },
})

interface LedgerOptions {
  readonly order?: 'fromFirst' | 'fromHere'
  /** Its handler throws for this version. */
  readonly failing?: number
}

/** An ordered consumer that adds each event to `handled`, as in `a2`: version 2 of the aggregate `a`. */
export function ledger(
  table: Deployment,
  handled: string[] = [],
  { order = 'fromFirst', failing }: LedgerOptions = {},
): ConsumerHandler {
  const create = () =>
    createConsumer(
      defineConsumer('ledger', { events, effects: 'transaction', order }),
      {
        Changed: ({ aggregateId, aggregateVersion }, _tx) => {
          if (aggregateVersion === failing) throw new Error('down')
          handled.push(`${aggregateId}${aggregateVersion}`)
        },
      },
      { client: table.client, random: () => 0 },
    )
  return deploy(table, create, { OUTBOX_HOLD_DEADLINE_SECONDS: 900, OUTBOX_HOLD_RETRY_SECONDS: 10 })
}

type Effect = (event: Pick<ConsumedEvent, 'aggregateVersion' | 'order' | 'data'>) => unknown

/** The same consumer with `order: 'report'`, so that no event waits. */
export const eager = (table: Deployment, effect: Effect = () => undefined) =>
  deploy(table, () =>
    createConsumer(
      defineConsumer('ledger', { events, effects: 'transaction', order: 'report' }),
      { Changed: async (event, _tx) => void (await effect(event)) },
      { client: table.client },
    ),
  )

/** The same consumer without `order`. Only in Lambda does it record that it stores no positions. */
export const unordered = (table: Deployment) =>
  deploy(
    table,
    () =>
      createConsumer(
        defineConsumer('ledger', { events, effects: 'transaction' }),
        { Changed: (_event, _tx) => undefined },
        { client: table.client },
      ),
    {
      AWS_LAMBDA_INITIALIZATION_TYPE: 'on-demand',
      OUTBOX_INBOX_EFFECTS: 'transaction',
      OUTBOX_CONSUMER_DEFINITION: 'ledger',
    },
  )

/** Tries the first row's message again after `giveUpAfter`, and returns what a crash would leave of that try. */
export async function lateTry(table: EngineTable, rows: readonly Item[]): Promise<Item | undefined> {
  const Records = batchOf(rows.slice(0, 1), {
    attempt: 2,
    sentAt: new Date(NOW - 2 * 86_400_000),
  }).Records.map((record) => ({
    ...record,
    messageId: '5b0e7c52-93d1-4f6a-8c27-1e4a9d03b7f8',
  }))
  let tries: Item | undefined
  await eager(table, async () => {
    tries = (await items(table)).find(({ outboxItem }) => outboxItem === 'tries')
  })({ Records }, context)
  return tries
}

const THING = { consumer: 'ledger', aggregateType: 'Thing', aggregateId: 'a' }
export const [AT, BY] = [new Date(NOW).toISOString(), 'arn:aws:iam::111122223333:user/operator']
export const DROP = {
  droppedAt: AT,
  droppedBy: BY,
  ...THING,
  messageId: 'm',
  eventId: 'e',
  eventType: 'Changed',
  reason: 'Timeout',
}
export const SKIP = {
  skippedAt: AT,
  skippedBy: BY,
  ...THING,
  from: { version: 1, index: 0, count: 1 },
  to: { version: 3, index: 0 },
  isBack: false,
}

const ONCE = { idempotency: { key: 'alice:1', input: { b: 'text', a: [true, null] } } }

/** Sends the same request each time. It returns `step`, unless it is recognised as a repeat. */
export function request({ tableName, client }: EngineTable, step: number) {
  return new Outbox({ tableName, client, source: 'things' }).transact((tx) => {
    tx.publish(changed.create({ aggregateId: 'a', data: { step } }))
    return { step }
  }, ONCE)
}

/** Sends the same request each time, as this tenant. It has no result. */
export function requestAs({ tableName, client }: EngineTable, tenant: string) {
  const requestContext = () => ({ context: { tenant } })
  return new Outbox({ tableName, client, source: 'things', requestContext }).transact(
    (tx) => tx.publish(changed.create({ aggregateId: 'a', data: { step: 1 } })),
    ONCE,
  )
}
