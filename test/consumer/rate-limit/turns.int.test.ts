import { type DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb'
import { expect, it } from 'vitest'
import { Invocation } from '../../../lib/consumer/message/invocation.js'
import { LimitedRetryStore } from '../../../lib/consumer/rate-limit/limited-retry-store.js'
import { Turns } from '../../../lib/consumer/rate-limit/turns.js'
import { LAYOUTS, useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { FakeClock, START } from '../../support/fake-clock.js'

const engine = useDynamoDbEngine()
const INTERVAL = 1_050.25

async function setUp() {
  const table = await engine.table(LAYOUTS['no sort key'])
  const client = table.client as DynamoDBClient
  /** An event of a new execution environment asks at this time. Returns the milliseconds after the start at which it runs. */
  async function turnAt(time: number, timeout = 600_000): Promise<number> {
    const clock = new FakeClock(START + time)
    const turns = new Turns(client, { tableName: table.tableName, interval: INTERVAL, maxDelay: 25 }, clock)
    await turns.wait(new Invocation({ getRemainingTimeInMillis: () => timeout }))
    return clock.now() - START
  }
  return { ...table, client, turnAt }
}

it('gives functions that ask at once turns that are one interval apart', async () => {
  const { turnAt } = await setUp()
  const turns = await Promise.all(Array.from({ length: 20 }, () => turnAt(0)))
  expect(turns.toSorted((a, b) => a - b)).toEqual(turns.map((_, index) => index * INTERVAL))
})

it('allows no burst after an idle time', async () => {
  const { turnAt } = await setUp()
  expect([await turnAt(0), await turnAt(60_000), await turnAt(60_000)]).toEqual([
    0,
    60_000,
    60_000 + INTERVAL,
  ])
})

it('books no turn after the first half of the invocation, and leaves that turn to another event', async () => {
  const { turnAt } = await setUp()
  for (let count = 0; count < 30; count += 1) await turnAt(0)
  await expect(turnAt(0, 60_000)).rejects.toMatchObject({ name: 'NoTurn', cause: undefined })
  expect(await turnAt(0)).toBe(30 * INTERVAL)
})

it('refuses a turn that others have moved past the first half since the function last saw the item', async () => {
  const { client, tableName, turnAt } = await setUp()
  const turns = new Turns(client, { tableName, interval: INTERVAL, maxDelay: 25 }, new FakeClock())
  const wait = () => turns.wait(new Invocation({ getRemainingTimeInMillis: () => 60_000 }))
  await wait()
  for (let count = 0; count < 30; count += 1) await turnAt(0)
  await expect(wait()).rejects.toMatchObject({ name: 'NoTurn' })
  expect(await turnAt(0)).toBe(31 * INTERVAL)
})

it('only wastes a turn if a response is lost', async () => {
  const { turnAt, loseNextAnswer } = await setUp()
  loseNextAnswer()
  expect([await turnAt(0), await turnAt(0)]).toEqual([INTERVAL, 2 * INTERVAL])
})

it("gives the table's error as the cause if there is no turn", async () => {
  const { client } = await setUp()
  const turns = new Turns(client, { tableName: 'missing', interval: INTERVAL, maxDelay: 25 }, new FakeClock())
  await expect(turns.wait(new Invocation({ getRemainingTimeInMillis: () => 30_000 }))).rejects.toMatchObject({
    name: 'NoTurn',
    cause: { name: 'ResourceNotFoundException' },
  })
})

it("stores a message's retry state for as long as SQS can keep the message", async () => {
  const { client, tableName } = await setUp()
  const store = new LimitedRetryStore(client, tableName, new FakeClock())
  expect(await store.read('m')).toEqual({})
  await store.write('m', { failures: 2, firstFailedAt: START, lateTries: 1 })
  expect(await store.read('m')).toEqual({ failures: 2, firstFailedAt: START, lateTries: 1 })
  await store.write('m', { failures: 3, firstFailedAt: START })
  expect(await store.read('m')).toEqual({ failures: 3, firstFailedAt: START })
  const { Item } = await client.send(
    new GetItemCommand({ TableName: tableName, Key: { pk: { S: 'TRIES#m' } } }),
  )
  expect(Item?.['expiresAt']).toEqual({ N: `${START / 1000 + 14 * 24 * 60 * 60}` })
})
