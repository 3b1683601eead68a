import { NumberValue } from '@aws-sdk/lib-dynamodb'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { defineConsumer, type Transaction } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'

afterEach(() => void vi.useRealTimers())

const SECONDS = 2_215_339_800
const MILLISECONDS = SECONDS * 1000
const Key = { pk: 'a', sk: '-' }
const REFUSED = { code: 'INVALID_CONFIGURATION', message: expect.stringMatching(/`obExpiresAt`.*seconds/) }

type Write = (tx: Transaction, expiry: unknown) => void

const put: Write = (tx, obExpiresAt) => tx.put({ Item: { ...Key, obExpiresAt } })
const update =
  (UpdateExpression: string, ExpressionAttributeNames?: Record<string, string>): Write =>
  (tx, expiry) =>
    tx.update({
      Key,
      UpdateExpression,
      ExpressionAttributeNames,
      ExpressionAttributeValues: { ':at': expiry },
    })

describe.each<[string, Write, string]>([
  ['a put', put, 'Item.obExpiresAt'],
  ...[
    update('SET obExpiresAt = :at'),
    update('REMOVE a set b = if_not_exists(b, c),#ttl=:at', { '#ttl': 'obExpiresAt' }),
    update('SET obExpiresAt = if_not_exists(obExpiresAt, :at) REMOVE a'),
  ].map((write, index): [string, Write, string] => [
    `update ${index}`,
    write,
    'ExpressionAttributeValues.:at',
  ]),
])('`obExpiresAt` in %s', (_, write, path) => {
  it.each([
    ['milliseconds', MILLISECONDS],
    ['milliseconds as a bigint', BigInt(MILLISECONDS)],
    ['milliseconds as a `NumberValue`', NumberValue.from(MILLISECONDS)],
    ['seconds as text', String(SECONDS)],
    ['an ISO time', new Date(MILLISECONDS).toISOString()],
    ['a duration', 3600],
    ['a Date', new Date(MILLISECONDS)],
  ])('is refused if it is %s', async (_, expiry) => {
    const { outbox, writes } = recordOutbox()
    await expect(outbox.transact((tx) => write(tx, expiry))).rejects.toMatchObject({
      ...REFUSED,
      message: expect.stringContaining('seconds since 1970'),
      details: { path: `actions[0].${path}`, action: 0 },
    })
    expect(writes).toEqual([])
  })

  it.each([SECONDS, SECONDS + 0.5, BigInt(SECONDS), NumberValue.from(SECONDS), 253_402_300_799, 0, null])(
    'commits if it is %o',
    async (expiry) => {
      const { outbox, writes } = recordOutbox()
      await outbox.transact((tx) => write(tx, expiry))
      expect(writes).toHaveLength(1)
    },
  )

  it('may keep a wrong value that `tx.get` has read, but not get another', async () => {
    const { outbox, writes } = recordOutbox({ items: [{ ...Key, obExpiresAt: MILLISECONDS }] })
    const save = (expiry: unknown) => outbox.transact((tx) => tx.get({ Key }).then(() => write(tx, expiry)))
    await expect(save(MILLISECONDS + 1)).rejects.toMatchObject(REFUSED)
    await expect(save(String(MILLISECONDS))).rejects.toMatchObject(REFUSED)
    await save(MILLISECONDS)
    expect(writes).toHaveLength(1)
  })
})

it.each<[string, Write, unknown]>([
  ['a put without an expiry', put, undefined],
  ['a later expiry', update('SET obExpiresAt = obExpiresAt + :at'), 3600],
  ['a later expiry with a default', update('SET obExpiresAt = if_not_exists(obExpiresAt, :at) + :at'), 3600],
  ['an addition', update('ADD obExpiresAt :at'), 3600],
  ['a member of a map', update('SET link.obExpiresAt = :at, obExpiresAt = other'), MILLISECONDS],
  ['another attribute', update('SET expiresAt = :at REMOVE obExpiresAt'), MILLISECONDS],
])('%s commits', async (_, write, value) => {
  const { outbox, writes } = recordOutbox()
  await outbox.transact((tx) => write(tx, value))
  expect(writes).toHaveLength(1)
})

it('a test whose clock starts in 1970 can set an expiry', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: 0 })
  const { outbox, writes } = recordOutbox()
  await outbox.transact((tx) => put(tx, 3600))
  expect(writes).toHaveLength(1)
})

it("a handler's expiry is checked too", async () => {
  const links = defineConsumer('Links', { events: [orderPaid], effects: 'transaction' })
  const { deliver } = recordConsumer(links, { OrderPaid: (_, tx) => put(tx, MILLISECONDS) })
  await expect(deliver(payment('a'))).rejects.toMatchObject(REFUSED)
})
