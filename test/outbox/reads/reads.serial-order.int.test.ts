// Random operations run at once on two items. Each callback stores a receipt of what it read, in its own transaction.
// The receipts and the final items must fit an order in which the operations ran one at a time.

import { DeleteCommand, ScanCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import * as fc from 'fast-check'
import { afterEach, expect, it, vi } from 'vitest'
import type { Transaction } from '../../../lib/index.js'
import { mayHaveCommitted } from '../../../lib/outbox/commit-attempts.js'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { capturedOutput } from '../../support/output.js'
import {
  type Account,
  type Committed,
  type Decide,
  hasSerialOrder,
  type Items,
  viewOf,
} from '../serial-order.js'
import { newEvent, setUpReads } from '../set-up-reads.js'
import { shuffleCalls } from '../shuffle-calls.js'

const engine = useDynamoDbEngine()
capturedOutput()
afterEach(() => void vi.useRealTimers().unstubAllEnvs())

type App = ReturnType<typeof setUpReads>

const keyOf = (name = '') => ({ pk: name, sk: '-' })
const plus = (item: Account | null, by: number): Account => ({ ...item, n: (item?.n ?? 0) + by })

/** A callback reads one item for each of its parameters. */
const CALLBACKS = {
  pay: (item) => (item?.cancelled ? [] : [{ n: 0, ...item, paid: true }]),
  cancel: (item) => (item?.paid ? [] : [{ n: 0, ...item, cancelled: true }]),
  raise: (item) => [plus(item, 1)],
  move: (from, to) => [plus(from, -3), plus(to, 3)],
  addOther: (item, other) => [plus(item, other?.n ?? 7)],
  toggle: (item) => [item ? null : { n: 0 }],
  reopen: (item) => {
    const { paid: _paid, cancelled: _cancelled, ...rest } = plus(item, 0)
    return [rest]
  },
} satisfies Record<string, Decide>

/** Writes without `tx.get`, each with its model. */
const PLAIN_WRITES = {
  add: { send: (app, Key) => app.add(Key, 'n', 100), decide: (item) => [plus(item, 100)] },
  like: {
    send: ({ client, tableName: TableName }, Key) =>
      client.send(
        new UpdateCommand({
          TableName,
          Key,
          UpdateExpression: 'ADD n :zero, likes :one',
          ExpressionAttributeValues: { ':zero': 0, ':one': 1 },
        }),
      ),
    decide: (item) => [{ ...plus(item, 0), likes: (item?.likes ?? 0) + 1 }],
  },
  replace: { send: (app, Key) => app.seed({ ...Key, n: 50 }), decide: () => [{ n: 50 }] },
  remove: {
    send: ({ client, tableName: TableName }, Key) => client.send(new DeleteCommand({ TableName, Key })),
    decide: () => [null],
  },
} satisfies Record<string, { send: (app: App, Key: object) => Promise<unknown>; decide: Decide }>

const kindsOf = <Kind extends string>(all: Record<Kind, unknown>) => Object.keys(all) as Kind[]
const anyNames = fc.constantFrom(['a', 'b'], ['b', 'a'])
const anyCallback = (kinds: (keyof typeof CALLBACKS)[], names: fc.Arbitrary<readonly string[]>) =>
  fc.record({
    kind: fc.constantFrom(...kinds),
    names,
    via: fc.constantFrom('transact', 'key', 'event'),
    write: fc.constantFrom('put', 'update'),
  })
const anyWrite = (kinds: (keyof typeof PLAIN_WRITES)[]) =>
  fc.record({ kind: fc.constantFrom(...kinds), names: anyNames })
const anyItem = fc.constantFrom({ n: 1 }, { n: 2 }, { n: 3 }, null)

/** Each history has a race for each part of the guard: `add` for the values, `pay` and `cancel` for the revision, and `like` for the update. */
const anyHistory = fc.record({
  start: fc.record({ a: anyItem, b: anyItem }),
  callbacks: fc.tuple(
    anyCallback(['pay'], fc.constant(['a'])),
    anyCallback(['cancel'], fc.constant(['a'])),
    anyCallback(kindsOf(CALLBACKS), anyNames),
    anyCallback(['raise', 'move', 'addOther'], fc.constant(['b', 'a'])),
  ),
  writes: fc.tuple(anyWrite(['add']), anyWrite(['like']), anyWrite(kindsOf(PLAIN_WRITES))),
  seed: fc.nat(),
})
type History = typeof anyHistory extends fc.Arbitrary<infer Value> ? Value : never

const read = (tx: Transaction, names: readonly string[]) =>
  Promise.all(names.map(async (name) => (await tx.get<Account>({ Key: keyOf(name) })) ?? null))

/** An update that names only what differs. It always changes `n` with an ADD, so it may have no SET clause. */
function updateOf(before: Account | null | undefined, { n, ...after }: Account) {
  const { paid, cancelled } = { ...before }
  const flags = Object.entries({ paid, cancelled })
  const set = flags.filter(([name, was]) => !was && name in after).map(([name]) => `${name} = :yes`)
  const removed = flags.filter(([name, was]) => was && !(name in after)).map(([name]) => name)
  const clauses = Object.entries({ ADD: ['n :by'], SET: set, REMOVE: removed })
  return {
    UpdateExpression: clauses
      .flatMap(([clause, parts]) => (parts.length > 0 ? `${clause} ${parts}` : []))
      .join(' '),
    ExpressionAttributeValues: { ':by': n - (before?.n ?? 0), ...(set.length > 0 && { ':yes': true }) },
  }
}

async function runCallback(
  tx: Transaction,
  { names, decide, write }: Committed & { write: 'put' | 'update' },
  id: string,
): Promise<string> {
  const items = await read(tx, names)
  for (const [place, item] of decide(...items).entries()) {
    const Key = keyOf(names[place])
    if (item === null) tx.delete({ Key })
    else if (write === 'update') tx.update({ Key, ...updateOf(items[place], item) })
    else tx.put({ Item: { ...Key, ...item } })
  }
  tx.update({
    Key: keyOf(id),
    UpdateExpression: 'SET receipts = list_append(if_not_exists(receipts, :none), :saw)',
    ExpressionAttributeValues: { ':none': [], ':saw': [viewOf(items)] },
  })
  return viewOf(items)
}

/** Only a lost response may leave the caller without a result. */
function expectLostResponse(error: unknown): undefined {
  if (!mayHaveCommitted(error)) throw error
}

/** A request with an idempotency key is sent twice, and so is the batch of all events. */
async function runCallbacks(app: App, callbacks: History['callbacks']): Promise<Committed[]> {
  const operations = callbacks.map(({ kind, names, via, write }) => {
    const decide: Decide = CALLBACKS[kind]
    return { names: names.slice(0, decide.length), decide, via, write, event: newEvent() }
  })
  const batch = operations.filter(({ via }) => via === 'event').map(({ event }) => event)
  const handle = async ({ eventId }: { eventId: string }, tx: Transaction) => {
    for (const one of operations) if (one.event.eventId === eventId) await runCallback(tx, one, eventId)
  }
  const deliver = async (): Promise<void> => {
    const errors = await app.deliver(handle, batch)
    errors.forEach(expectLostResponse)
    if (errors.length > 0) await deliver()
  }
  const delivered = Promise.all(batch.length > 0 ? [deliver(), deliver()] : [])

  const committed = operations.map(async (operation) => {
    const { via, event } = operation
    const options = {
      attempts: 10,
      ...(via === 'key' && { idempotency: { key: event.eventId, input: null } }),
    }
    const requests = Array.from({ length: { event: 0, transact: 1, key: 2 }[via] }, () =>
      app.outbox
        .transact((tx) => runCallback(tx, operation, event.eventId), options)
        .catch(expectLostResponse),
    )
    const [results] = await Promise.all([Promise.all(requests), delivered])
    const receipts: string[] = (await app.stored(keyOf(event.eventId)))?.['receipts'] ?? []
    expect(receipts.length).toBeOneOf(via === 'event' ? [1] : [0, 1])
    for (const result of results) expect(result).toBeOneOf([receipts[0], undefined])
    return receipts.map((saw) => ({ ...operation, saw }))
  })
  return (await Promise.all(committed)).flat()
}

async function runWrite(app: App, { kind, names }: History['writes'][number]): Promise<Committed> {
  const { send, decide } = PLAIN_WRITES[kind]
  // Without this delay, most plain writes would come before the callbacks' reads.
  await app.stored(keyOf(names[0]))
  await send(app, keyOf(names[0]))
  return { names, decide }
}

/** A callback that changes nothing must see a state that existed, too. */
async function readBoth({ outbox }: App): Promise<Committed[]> {
  const names = ['a', 'b']
  const items = await outbox.transact((tx) => read(tx, names), { attempts: 10 }).catch(expectLostResponse)
  return items === undefined ? [] : [{ names, decide: () => [], saw: viewOf(items) }]
}

async function storedItems({ client, tableName: TableName }: App): Promise<Items> {
  const { Items = [] } = await client.send(new ScanCommand({ TableName, ConsistentRead: true }))
  const { a = null, b = null } = Object.fromEntries(
    Items.map(({ pk, sk: _sk, obRevision: _revision, ...item }) => [pk, item]),
  )
  return { a, b }
}

it('concurrent callbacks have a serial order, despite other writers, lost responses and repeats', async () => {
  // The item locks are leases, which would end at other moments on a busy machine.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const property = fc.property(anyHistory, async ({ start, callbacks, writes, seed }) => {
    const app = setUpReads(await engine.table())
    for (const [name, item] of Object.entries(start)) if (item) await app.seed({ ...keyOf(name), ...item })
    shuffleCalls(app, seededRandom(seed))
    const running = [
      runCallbacks(app, callbacks),
      readBoth(app),
      ...writes.map((write) => runWrite(app, write)),
    ]
    const committed = (await Promise.all(running)).flat()
    const end = await storedItems(app)
    expect(
      hasSerialOrder(start, committed, end),
      JSON.stringify({ saw: committed.map(({ saw }) => saw), end }),
    ).toBe(true)
  })
  // Any change to a history gives its calls another order, so shrinking does not help.
  await fc.assert(property, { numRuns: 40, plugins: [fc.unbiased()], endOnFailure: true })
})
