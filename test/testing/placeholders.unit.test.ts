import { describe, expect, it } from 'vitest'
import { defineConsumer, type Transaction } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'

type Write = (tx: Transaction) => void

const Key = { pk: 'STOCK#mug', sk: 'STOCK' }
const paid = payment('1')
const stock = defineConsumer('Stock', { events: [orderPaid], effects: 'transaction' })
const reservation = {
  Key,
  UpdateExpression: 'SET #stock.#0[1]=:v_1',
  ExpressionAttributeNames: { '#stock': 'stock', '#0': 'shelves' },
  ExpressionAttributeValues: { ':v_1': 3, ':v': 1 },
}

async function asWriter(write: Write): Promise<readonly unknown[]> {
  const { outbox, writes } = recordOutbox()
  await outbox.transact((tx) => {
    write(tx)
    tx.publish(payment('1'))
  })
  return writes
}

async function asConsumer(write: Write): Promise<readonly unknown[]> {
  const { deliver, writes } = recordConsumer(stock, { OrderPaid: (_event, tx) => write(tx) })
  await deliver(paid)
  return writes
}

describe.each([
  ['recordOutbox', asWriter],
  ['recordConsumer', asConsumer],
])('the placeholders of a write in %s', (_name, record) => {
  it.each<[string, Write, string]>([
    ['a value whose condition is missing', (tx) => tx.update(reservation), '`:v`.*`ConditionExpression`'],
    ['an unused name', (tx) => tx.put({ Item: Key, ExpressionAttributeNames: { '#v': 'v' } }), '`#v`'],
    ['a missing value', (tx) => tx.check({ Key, ConditionExpression: 'v = :v' }), '`:v`.*AttributeValues'],
    [
      'a missing name',
      (tx) => tx.delete({ Key, ConditionExpression: 'attribute_exists(#v)' }),
      '`#v`.*AttributeNames',
    ],
  ])('refuses %s', async (_mistake, write, named) => {
    await expect(record(write)).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      message: expect.stringMatching(new RegExp(`^DynamoDB would reject .*${named}`)),
    })
  })

  it('records a write whose placeholders match its expressions', async () => {
    const write: Write = (tx) => tx.update({ ...reservation, ConditionExpression: 'version IN (:v,:v_1)' })
    expect(await record(write)).toHaveLength(1)
  })
})
