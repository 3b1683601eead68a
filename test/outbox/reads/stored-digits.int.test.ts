import { inspect } from 'node:util'
import { type AttributeValue, GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Outbox } from '../../../lib/index.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { setUpReads } from '../set-up-reads.js'

const engine = useDynamoDbEngine()
afterEach(() => vi.unstubAllEnvs())

const THIRD = { N: `0.${'3'.repeat(30)}` }
/** JavaScript reads it as the same number as `THIRD`. */
const TWIN = { N: `0.${'3'.repeat(29)}4` }
const SEVENTH = { N: '0.142857142857142857142857142857' }
const ONE = { N: '1' }
const ROUNDED = { N: String(1 / 3) }

const list = (...L: AttributeValue[]): AttributeValue => ({ L })
const line = (rate: AttributeValue, count = ONE): AttributeValue => ({ M: { rate, count } })

type Line = { rate: number; count: number }
type Change = (value: never) => unknown

/** Stores the value, reads it with `tx.get`, puts the result of the change, and returns what is stored then. */
async function storedAfter(value: AttributeValue, change: Change): Promise<AttributeValue | undefined> {
  const { outbox, client, tableName: TableName } = setUpReads(await engine.table())
  const Key = { pk: { S: 'a' }, sk: { S: '-' } }
  await client.send(new PutItemCommand({ TableName, Item: { ...Key, value } }))
  await outbox.transact(async (tx) => {
    const item = await tx.get({ Key: { pk: 'a', sk: '-' } })
    tx.put({ Item: { ...item, value: change(item?.['value'] as never) } })
  })
  return (await client.send(new GetItemCommand({ TableName, Key }))).Item?.['value']
}

describe('a put after `tx.get` keeps the digits of an untouched number', () => {
  it.each<[string, AttributeValue, Change, AttributeValue]>([
    ['beside a changed member', line(THIRD), (old: Line) => ({ ...old, count: 2 }), line(THIRD, { N: '2' })],
    [
      'in a map that became a Map',
      line(THIRD),
      ({ rate }: Line) => new Map([['rate', rate]]),
      { M: { rate: THIRD } },
    ],
    ['behind a new element', list(THIRD), (old: number[]) => [1, ...old], list(ONE, THIRD)],
    [
      'behind a new one that looks alike',
      list(THIRD),
      (old: number[]) => [1 / 3, ...old],
      list(THIRD, THIRD),
    ],
    ['behind a removed element', list(SEVENTH, THIRD), (old: number[]) => old.slice(1), list(THIRD)],
    [
      'in elements that have moved and changed',
      list(line(THIRD), line(SEVENTH)),
      (old: Line[]) => old.toReversed().map((one) => ({ ...one, count: 2 })),
      list(line(SEVENTH, { N: '2' }), line(THIRD, { N: '2' })),
    ],
    ['beside a changed one', list(THIRD, SEVENTH), ([third]: number[]) => [third, 1], list(THIRD, ONE)],
    ['that is stored twice', list(THIRD, THIRD), (old: number[]) => old.slice(1), list(THIRD)],
    [
      'beside one that JavaScript reads alike',
      list(THIRD, TWIN),
      (old: number[]) => [...old, 1],
      list(THIRD, TWIN, ONE),
    ],
  ])('%s', async (_, before, change, after) => {
    expect(await storedAfter(before, change)).toEqual(after)
  })

  it('in a set, even if JavaScript reads two members as one', async () => {
    const stored = await storedAfter(
      { NS: [THIRD.N, TWIN.N, SEVENTH.N] },
      (old: Set<number>) => new Set([1, ...old].filter((member) => member > 0.2)),
    )
    expect(stored?.NS?.toSorted()).toEqual([THIRD.N, TWIN.N, '1'])
  })
})

it('a new member does not get the digits of another that JavaScript reads alike', async () => {
  expect(await storedAfter(line(THIRD), (old: Line) => ({ ...old, count: 1 / 3 }))).toEqual(
    line(THIRD, ROUNDED),
  )
})

it('a put is refused if it keeps only one of two numbers that JavaScript reads alike', async () => {
  await expect(storedAfter(list(THIRD, TWIN), (old: number[]) => old.slice(1))).rejects.toMatchObject({
    code: 'INVALID_CONFIGURATION',
    details: { path: 'Item.value' },
    message: expect.stringContaining('wrapNumbers'),
  })
})

it('the error for a number that JavaScript cannot hold names its attribute, and does not quote it', async () => {
  const { client, tableName } = await engine.table()
  const Item = { pk: { S: 'a' }, sk: { S: '-' }, value: { N: '12345678901234567890.55' } }
  await client.send(new PutItemCommand({ TableName: tableName, Item }))
  // The engine's own client rounds any number.
  vi.spyOn(client.config, 'translateConfig', 'get').mockReturnValue({})
  const error = await new Outbox({ tableName, source: 'shop', client })
    .transact((tx) => tx.get({ Key: { pk: 'a', sk: '-' } }))
    .catch((thrown) => thrown)
  expect(error.message).toMatch(/`value`.*wrapNumbers/)
  expect(inspect(error)).not.toContain('1234567890')
})

it('a put is refused if it adds a round number that a stored one is read as', async () => {
  const almost = list({ N: `99.${'9'.repeat(26)}` })
  await expect(storedAfter(almost, (old: number[]) => [...old, 100])).rejects.toThrow('wrapNumbers')
})
