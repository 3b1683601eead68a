import { DeleteCommand, PutCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import type { Stack } from 'aws-cdk-lib'
import { AttributeType, Billing, ProjectionType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { defineEvent } from 'serverless-outbox'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { readRows, untilSettled } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'
import { HOUR, untilAllPublished } from './set-up.js'

const STRING = AttributeType.STRING
const NUMBER = AttributeType.NUMBER

/** An existing table. Its indexes use attribute names that an outbox might also want, but with other types. */
function existingTable(stack: Stack, sortKey: string | undefined): TableV2 {
  return new TableV2(stack, 'Existing', {
    partitionKey: { name: 'hk', type: STRING },
    sortKey: sortKey === undefined ? undefined : { name: sortKey, type: STRING },
    billing: Billing.onDemand(),
    dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES,
    timeToLiveAttribute: 'deleteAfter',
    globalSecondaryIndexes: [
      { indexName: 'by-status', partitionKey: { name: 'status', type: NUMBER } },
      {
        indexName: 'by-time',
        partitionKey: { name: 'source', type: NUMBER },
        sortKey: { name: 'time', type: NUMBER },
      },
      {
        indexName: 'outbox-by-owner',
        partitionKey: { name: 'obShard', type: STRING },
        sortKey: { name: 'obDue', type: STRING },
        projectionType: ProjectionType.KEYS_ONLY,
      },
    ],
  })
}

it.each([
  ['with', 'rk'],
  ['without', undefined],
])(
  'delivers events from an existing table %s a sort key, whose indexes use status, time and source',
  async (_, sortKey) => {
    const keys = { partitionKey: 'hk', sortKey }
    const setup = await setUpOutboxCloud(
      (stack) => ({ table: existingTable(stack, sortKey), keys, ttlAttribute: 'deleteAfter' }),
      { keys },
    )
    const { cloud, outbox, ledger } = setup
    const key = sortKey === undefined ? { hk: 'THING#1' } : { hk: 'THING#1', [sortKey]: 'THING' }
    const events = ['a', 'b', 'c'].map((text) => thingHappened.create({ aggregateId: '1', data: { text } }))
    await outbox.transact((tx) => {
      tx.put({ Item: { ...key, status: 1, time: 2, source: 3 } })
      tx.publish(...events)
    })
    for (const { eventId } of events) ledger.acknowledge(eventId)
    await ledger.complete()
    const rows = async () => (await readRows(setup)).filter(({ hk }) => String(hk).startsWith('OUTBOX#'))
    await untilSettled(cloud, async () => (await rows()).every(({ obStatus }) => obStatus === 'PUBLISHED'))

    expect(ledger.balance()).toMatchObject({ arrived: 3, lost: [], phantom: [], duplicates: 0 })
    const now = Date.now() / 1000
    for (const row of await rows()) {
      expect(row).not.toHaveProperty('obShard')
      // The TTL is in epoch seconds, 30 days from now.
      expect(row['deleteAfter']).toBeGreaterThan(now + 29 * 86_400)
      expect(row['deleteAfter']).toBeLessThan(now + 31 * 86_400)
    }
  },
)

const ODD_IDS = [
  '#',
  '##',
  'a#b',
  '#a#',
  '\u0000',
  'a\u0000b',
  'ünï🚚',
  ' ',
  '"\'`?',
  "x' OR '1'='1",
  'x'.repeat(1990),
  'é'.repeat(995),
  '../..',
  '\u202e',
  '\n\r\t',
  '__proto__',
  'constructor',
]

it.each([
  ['the default table', 'pk', 'sk'],
  ['a table whose only key is hash.key', 'hash.key', undefined],
])('delivers events with unusual aggregate IDs unchanged from %s', async (_, partitionKey, sortKey) => {
  const keys = { partitionKey, sortKey }
  const setup = await setUpOutboxCloud(
    (stack) =>
      sortKey !== undefined
        ? {}
        : {
            keys,
            table: new TableV2(stack, 'Existing', {
              partitionKey: { name: partitionKey, type: STRING },
              billing: Billing.onDemand(),
              dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES,
              timeToLiveAttribute: 'expiresAt',
              globalSecondaryIndexes: [
                {
                  indexName: 'outbox-by-owner',
                  partitionKey: { name: 'obShard', type: STRING },
                  sortKey: { name: 'obDue', type: STRING },
                  projectionType: ProjectionType.KEYS_ONLY,
                },
              ],
            }),
          },
    { keys },
  )
  const { outbox, ledger } = setup
  const odd = defineEvent('Odd "type" ünï🚚\n', { version: 1, aggregateType: 'T ünï"', schema: z.any() })
  const events = ODD_IDS.map((aggregateId) =>
    odd.create({
      aggregateId,
      aggregateVersion: 0,
      data: { ['__proto__x']: aggregateId, n: 1e-7, big: 2 ** 53 },
    }),
  )
  await outbox.transact((tx) => tx.publish(...events))
  for (const { eventId } of events) ledger.acknowledge(eventId)
  await ledger.complete()
  await untilAllPublished(setup)
  expect(ledger.balance()).toMatchObject({ lost: [], phantom: [], altered: [], duplicates: 0 })
  for (const { eventId, dataText, aggregateId } of events) {
    const body = ledger.arrivalsOf(eventId)[0]?.body ?? ''
    expect(body).toContain(dataText)
    expect(JSON.parse(body).detail.metadata.aggregateId).toBe(aggregateId)
  }
})

it('the relay skips a deleted row, and sends a recreated row once, when both change just before its look-up', async () => {
  const setup = await setUpOutboxCloud()
  const { cloud, outbox, documents, tableName, ledger } = setup
  const event = thingHappened.create({ aggregateId: 'a', data: { text: 'gone' } })
  const twice = thingHappened.create({ aggregateId: 'a', data: { text: 'twice' } })
  const key = (id: string) => ({ pk: 'OUTBOX#Thing#a', sk: id })
  let once = false
  cloud.intercept(async (call, next) => {
    if (call.operation === 'BatchGetItem' && !once) {
      once = true
      await documents.send(new DeleteCommand({ TableName: tableName, Key: key(event.eventId) }))
      const [row] = (await readRows(setup)).filter(({ sk }) => sk === twice.eventId)
      await documents.send(new DeleteCommand({ TableName: tableName, Key: key(twice.eventId) }))
      // The recreated row has a new fence, so the first stream record no longer matches it.
      const obDue = `${new Date(cloud.clock.now() + HOUR).toISOString()}#other`
      await documents.send(new PutCommand({ TableName: tableName, Item: { ...row, obDue } }))
      // This adds a MODIFY record to the stream, which must not cause another send.
      await documents.send(
        new UpdateCommand({
          TableName: tableName,
          Key: key(twice.eventId),
          UpdateExpression: 'SET note = :n',
          ExpressionAttributeValues: { ':n': 'touched' },
        }),
      )
    }
    return next()
  })
  await outbox.transact((tx) => tx.publish(event, twice))
  const last = thingHappened.create({ aggregateId: 'a', data: { text: 'last' } })
  await outbox.transact((tx) => tx.publish(last))
  for (const id of [twice.eventId, last.eventId]) ledger.acknowledge(id)
  await ledger.complete({ timeoutMs: 15_000 })
  expect(ledger.balance()).toMatchObject({ lost: [], phantom: [], duplicates: 0 })
})
