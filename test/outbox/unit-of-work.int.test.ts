// Random programs of nested use cases run at once. Each use case raises one counter, and publishes the value that it read.
// The events and the counters must fit an order in which the correct programs ran one at a time, and the others never ran.

import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import * as fc from 'fast-check'
import { afterEach, expect, it, vi } from 'vitest'
import { mayHaveCommitted, OutboxUnitOfWork } from '../../lib/index.js'
import { seededRandom } from '../../local/cloud/time/seeded-random.js'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { capturedOutput } from '../support/output.js'
import { type Account, type Committed, hasSerialOrder, viewOf } from './serial-order.js'
import { newEvent, setUpReads } from './set-up-reads.js'
import { shuffleCalls } from './shuffle-calls.js'

const engine = useDynamoDbEngine()
capturedOutput()
afterEach(() => void vi.useRealTimers().unstubAllEnvs())

const NAMES = ['a', 'b', 'c']
const keyOf = (pk: string) => ({ pk, sk: '-' })
const raised = (item?: Account | null): Account => ({ n: (item?.n ?? 0) + 1 })
const refuse = () => Promise.reject(Object.assign(new Error('Refused'), { code: 'REFUSED' }))

async function setUp() {
  const app = setUpReads(await engine.table())
  const { run, current } = new OutboxUnitOfWork(app.outbox)
  const raise = (name: string, program = 0) =>
    run(async () => {
      const saw = (await current().get<Account>({ Key: keyOf(name) })) ?? null
      current().put({ Item: { ...keyOf(name), ...raised(saw) } })
      app.outbox.enqueue(newEvent({ program, name, saw }))
    })
  return { ...app, run, raise }
}
type App = Awaited<ReturnType<typeof setUp>>

/** What a program can do wrong after its use cases, each with the error that it must get. */
const MISTAKES = {
  throws: { code: 'REFUSED', make: ({ run }: App) => run(refuse) },
  catches: { code: 'NO_TRANSACTION', make: ({ run }: App) => run(refuse).catch(() => undefined) },
  forgetsAwait: {
    code: 'NO_TRANSACTION',
    make: ({ run }: App) => void run(() => new Promise(() => undefined)),
  },
}

const anyProgram = fc.record({
  names: fc.shuffledSubarray(NAMES, { minLength: 1 }),
  shape: fc.constantFrom('nested', 'side by side'),
  via: fc.constantFrom('run', 'transact', 'key', 'event'),
  mistake: fc.oneof(
    { weight: 2, arbitrary: fc.constant(undefined) },
    fc.constantFrom('throws', 'catches', 'forgetsAwait'),
  ),
})
type Program = typeof anyProgram extends fc.Arbitrary<infer Value> ? Value : never

/** Returns the errors of each call. A request with an idempotency key is sent twice, and so is an event. */
async function runProgram(
  app: App,
  { names, shape, via, mistake }: Program,
  id: number,
): Promise<unknown[][]> {
  const { outbox, run, raise } = app
  const nested = async ([name, ...rest]: string[]): Promise<void> => {
    if (name !== undefined) await run(() => raise(name, id).then(() => nested(rest)))
  }
  const work = async () => {
    await (shape === 'nested' ? nested(names) : Promise.all(names.map((name) => raise(name, id))))
    if (mistake) await MISTAKES[mistake].make(app)
  }
  const errorsOf = (call: Promise<unknown>) =>
    call.then(
      () => [],
      (error) => [error],
    )
  const attempts = 20
  if (via === 'run') return [await errorsOf(run(work, { attempts }))]
  if (via === 'transact') return [await errorsOf(outbox.transact(work, { attempts }))]
  const event = newEvent()
  const send = () =>
    via === 'key'
      ? errorsOf(run(work, { attempts, idempotency: { key: `program-${id}`, input: id } }))
      : app.deliver(work, [event], { outbox, attempts })
  return Promise.all([send(), send()])
}

it('concurrent programs commit whole, once and in a serial order, despite lost responses and repeats', async () => {
  // The item locks are leases, which would end at other moments on a busy machine.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const anyPrograms = fc.array(anyProgram, { minLength: 3, maxLength: 5 })
  const property = fc.property(anyPrograms, fc.nat(), async (programs, seed) => {
    const app = await setUp()
    shuffleCalls(app, seededRandom(seed))
    const results = await Promise.all(programs.map((program, id) => runProgram(app, program, id)))
    const { Items = [] } = await app.client.send(
      new ScanCommand({ TableName: app.tableName, ConsistentRead: true }),
    )
    const events = Items.flatMap(({ obDetail }) => (obDetail ? JSON.parse(obDetail).data : []))

    const committed = programs.flatMap(({ names, mistake }, id): Committed[] => {
      const own = events.filter(({ program }) => program === id)
      const calls = results[id] ?? []
      if (mistake) {
        expect(calls).toMatchObject(calls.map(() => [{ code: MISTAKES[mistake].code }]))
        expect(own).toEqual([])
        return []
      }
      // Only a lost response may leave a correct program without a result.
      expect(calls.flat().filter((error) => !mayHaveCommitted(error))).toEqual([])
      if (own.length === 0 && calls.every((errors) => errors.length > 0)) return []
      expect(own.map(({ name }) => name).toSorted()).toEqual(names.toSorted())
      const saw = viewOf(names.map((name) => own.find((event) => event.name === name).saw))
      return [{ names, saw, decide: (...items) => items.map(raised) }]
    })
    const end = Object.fromEntries(
      Items.filter(({ pk }) => NAMES.includes(pk)).map(({ pk, n }) => [pk, { n }]),
    )
    expect(hasSerialOrder({}, committed, end), JSON.stringify({ events, end })).toBe(true)
  })
  await fc.assert(property, { numRuns: 25, plugins: [fc.unbiased()], endOnFailure: true })
})

it.each([
  { outer: 1, inner: 5, result: 'CONFLICT', n: 100 },
  { outer: 2, inner: 1, result: undefined, n: 101 },
])(
  'after a conflict, the $outer outer attempts count, and not the $inner inner ones',
  async ({ outer, inner, result, n }) => {
    const { run, raise, add, stored } = await setUp()
    const otherWriter = vi.fn().mockImplementationOnce(() => add(keyOf('a'), 'n', 100))
    const useCase = () => run(() => raise('a').then(otherWriter), { attempts: inner })
    expect(await run(useCase, { attempts: outer }).catch(({ code }) => code)).toBe(result)
    expect(await stored(keyOf('a'))).toMatchObject({ n })
  },
)
