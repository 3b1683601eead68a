// Two random transactions overlap: the second one commits after some of the first one's reads. What they read and the
// final items must fit an order in which those that committed ran one at a time.

import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { afterEach, expect, it, vi } from 'vitest'
import { isOutboxError, type Transaction } from '../../../lib/index.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { asAnotherRequest, setUpReads } from '../set-up-reads.js'

const engine = useDynamoDbEngine()
afterEach(() => vi.unstubAllEnvs())

type Name = 'a' | 'b'
type Item = Readonly<Record<string, number>>
type Items = Readonly<Record<Name, Item | undefined>>

const NAMES: readonly Name[] = ['a', 'b']
const keyOf = (name: Name) => ({ pk: name, sk: '-' })

interface Write {
  readonly send: (tx: Transaction, Key: Record<string, string>, attribute: string) => void
  /** The item after the write. It is null if the write's condition fails. */
  readonly model: (item: Item | undefined, attribute: string) => Item | undefined | null
}

const ONE = { ExpressionAttributeValues: { ':one': 1 } }
const WRITES = {
  put: {
    send: (tx, Key, attribute) => tx.put({ Item: { ...Key, n: 1, [attribute]: 1 } }),
    model: (_, attribute) => ({ n: 1, [attribute]: 1 }),
  },
  set: {
    send: (tx, Key, attribute) => tx.update({ Key, UpdateExpression: `SET ${attribute} = :one`, ...ONE }),
    model: (item, attribute) => ({ ...item, [attribute]: 1 }),
  },
  add: {
    send: (tx, Key, attribute) => tx.update({ Key, UpdateExpression: `ADD ${attribute} :one`, ...ONE }),
    model: (item, attribute) => ({ ...item, [attribute]: (item?.[attribute] ?? 0) + 1 }),
  },
  remove: {
    send: (tx, Key, attribute) =>
      tx.update({
        Key,
        UpdateExpression: `REMOVE ${attribute}`,
        ConditionExpression: 'attribute_exists(pk)',
      }),
    model: (item, attribute) =>
      item ? Object.fromEntries(Object.entries(item).filter(([name]) => name !== attribute)) : null,
  },
  delete: { send: (tx, Key) => tx.delete({ Key }), model: () => undefined },
  check: {
    send: (tx, Key, attribute) =>
      tx.check({ Key, ConditionExpression: `attribute_not_exists(${attribute})` }),
    model: (item, attribute) => (item?.[attribute] === undefined ? item : null),
  },
} satisfies Record<string, Write>

const anyProgram = fc.record({
  reads: fc.shuffledSubarray([...NAMES]),
  writes: fc.uniqueArray(
    fc.record({
      name: fc.constantFrom(...NAMES),
      kind: fc.constantFrom(...(Object.keys(WRITES) as (keyof typeof WRITES)[])),
      attribute: fc.constantFrom('n', 'paid', 'seen'),
    }),
    { selector: ({ name }) => name, minLength: 1, maxLength: 2 },
  ),
})
type Program = typeof anyProgram extends fc.Arbitrary<infer Value> ? Value : never
type Committed = Program & { readonly saw: readonly unknown[] }

const anyItem = fc.constantFrom<Item | undefined>({ n: 1 }, { n: 1 }, { n: 1, paid: 1 }, undefined)
const anyRace = fc.record({
  start: fc.record({ a: anyItem, b: anyItem }),
  first: anyProgram.filter(({ reads }) => reads.length > 0),
  second: anyProgram,
  readsBefore: fc.constantFrom(1, 2),
})

function contentOf(item: Record<string, unknown> | undefined): Item | undefined {
  const { pk: _pk, sk: _sk, obRevision: _revision, ...content } = item ?? {}
  return item && (content as Item)
}

function fitsOrder(start: Items, order: readonly Committed[], end: Items): boolean {
  const items = { ...start }
  for (const { reads, writes, saw } of order) {
    if (
      !isDeepStrictEqual(
        saw,
        reads.map((name) => items[name]),
      )
    )
      return false
    for (const { name, kind, attribute } of writes) {
      const item = (WRITES[kind] as Write).model(items[name], attribute)
      if (item === null) return false
      items[name] = item
    }
  }
  return isDeepStrictEqual(items, end)
}

it('two overlapping transactions have the result of one serial order', async () => {
  const { outbox, seed, stored } = setUpReads(await engine.table())
  const counts = new Set<number>()

  const property = fc.property(anyRace, async ({ start, first, second, readsBefore }) => {
    await outbox.transact((tx) => {
      for (const name of NAMES) tx.delete({ Key: keyOf(name) })
    })
    for (const name of NAMES) if (start[name]) await seed({ ...keyOf(name), ...start[name] })
    const committed: Committed[] = []

    async function run(program: Program, rival?: Program): Promise<void> {
      const work = async (tx: Transaction) => {
        const saw: unknown[] = []
        for (const name of program.reads) {
          saw.push(contentOf(await tx.get({ Key: keyOf(name) })))
          if (rival && saw.length === Math.min(readsBefore, program.reads.length))
            await asAnotherRequest(() => run(rival))
        }
        for (const { name, kind, attribute } of program.writes)
          (WRITES[kind] as Write).send(tx, keyOf(name), attribute)
        return saw
      }
      try {
        committed.push({ ...program, saw: await outbox.transact(work) })
      } catch (error) {
        if (!isOutboxError(error, 'CONFLICT') && !isOutboxError(error, 'CONDITION_FAILED')) throw error
      }
    }

    await run(first, second)
    const end = { a: contentOf(await stored(keyOf('a'))), b: contentOf(await stored(keyOf('b'))) }
    const hasOrder = [committed, committed.toReversed()].some((order) => fitsOrder(start, order, end))
    expect(hasOrder, JSON.stringify({ committed, end })).toBe(true)
    counts.add(committed.length)
  })
  await fc.assert(property, { numRuns: 200, plugins: [fc.unbiased()], endOnFailure: true })
  // A serial order proves little if transactions never commit, or never conflict.
  expect([...counts]).toEqual(expect.arrayContaining([1, 2]))
})
