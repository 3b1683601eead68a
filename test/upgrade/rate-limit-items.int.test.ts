// Format 9 adds the items of a rate limit. They are in a table of their own, which a rollback deletes with the construct.
import { readFileSync } from 'node:fs'
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { Invocation } from '../../lib/consumer/message/invocation.js'
import { LimitedRetryStore } from '../../lib/consumer/rate-limit/limited-retry-store.js'
import { Turns } from '../../lib/consumer/rate-limit/turns.js'
import { LAYOUTS, useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { FakeClock } from '../support/fake-clock.js'
import { type Item, items, MINUTE, NOW } from './set-up-formats.js'

const engine = useDynamoDbEngine()
// An item at the top of a recording counts as part of the outbox's table, also in the tests of earlier releases.
const { turns, tries } = JSON.parse(
  readFileSync(new URL('formats/9.json', import.meta.url), 'utf8'),
).rateLimit

const INTERVAL = 525
const MESSAGE_ID = '5b0e7c52-93d1-4f6a-8c27-1e4a9d03b7f8'
const STATE = { failures: 2, firstFailedAt: NOW - MINUTE, lateTries: 1 }

async function setUp(stored: readonly Item[] = []) {
  const table = await engine.table(LAYOUTS['no sort key'])
  const { tableName } = table
  for (const Item of stored) await table.client.send(new PutCommand({ TableName: tableName, Item }))
  const client = table.client as DynamoDBClient
  const clock = new FakeClock(NOW)
  const takeTurn = () =>
    new Turns(client, { tableName, interval: INTERVAL, maxDelay: 25 }, clock).wait(
      new Invocation({ getRemainingTimeInMillis: () => MINUTE }),
    )
  return { table, clock, takeTurn, retries: new LimitedRetryStore(client, tableName, clock) }
}

it("the recording of format 9 is what today's code writes", async () => {
  const { table, takeTurn, retries } = await setUp()
  await retries.write(MESSAGE_ID, STATE)
  await takeTurn()
  expect(new Set(await items(table))).toEqual(new Set([turns, tries]))
})

it('the next event waits for the recorded turn', async () => {
  const { table, clock, takeTurn } = await setUp([turns])
  await takeTurn()
  expect(clock.now()).toBe(NOW + INTERVAL)
  expect(await items(table)).toEqual([{ ...turns, nextAt: NOW + 2 * INTERVAL }])
})

it('a message keeps its recorded failures', async () => {
  const { retries } = await setUp([tries])
  expect(await retries.read(MESSAGE_ID)).toEqual(STATE)
})
