import { DynamoDBDocumentClient, NumberValue, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import { defineConsumer, type Transaction } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'
import { canceled, rawClient, setUpOutbox } from '../support/mocked-outbox.js'

const keyOf = (pk: string) => ({ pk, sk: 'A' })
const book = (tx: Transaction, pk: string, values: Record<string, unknown>) =>
  tx.update({ Key: keyOf(pk), UpdateExpression: 'ADD cents :cents', ExpressionAttributeValues: values })
const refused = (path: string) => ({ code: 'INVALID_CONFIGURATION', details: { path } })

function transfer(tx: Transaction): void {
  const values = { ':cents': -30 }
  book(tx, 'payer', values)
  values[':cents'] = 30
  book(tx, 'payee', values)
}

describe('an object that is added twice with different content', () => {
  it('is refused, and nothing is written', async () => {
    const { outbox, writes } = recordOutbox()
    await expect(outbox.transact(transfer)).rejects.toMatchObject({
      ...refused('actions[0].ExpressionAttributeValues'),
      message: expect.stringContaining('Finish an object before you add it'),
    })
    expect(writes).toEqual([])
  })

  it('is refused in a consumer without an outbox', async () => {
    const accounts = defineConsumer('Accounts', { events: [orderPaid], effects: 'transaction' })
    const { deliver, writes } = recordConsumer(accounts, { OrderPaid: (_, tx) => transfer(tx) })
    await expect(deliver(payment('o-1'))).rejects.toMatchObject({ code: 'INVALID_CONFIGURATION' })
    expect(writes).toEqual([])
  })

  it.each<[string, object, (shared: never) => unknown]>([
    ['an object', { n: 1 }, (shared: { n: number }) => Object.assign(shared, { n: 2 })],
    ['a list', [1], (shared: number[]) => shared.push(2)],
    ['a Set', new Set([1]), (shared: Set<number>) => shared.add(2)],
    ['a Map', new Map([['n', 1]]), (shared: Map<string, number>) => shared.set('n', 2)],
    ['a Buffer', Buffer.from([1]), (shared: Buffer) => shared.fill(2)],
  ])('is refused if it is %s deep inside two items', async (_, shared, change) => {
    const done = recordOutbox().outbox.transact((tx) => {
      tx.put({ Item: { ...keyOf('a'), deep: [{ shared }] } })
      change(shared as never)
      tx.put({ Item: { ...keyOf('b'), shared } })
    })
    await expect(done).rejects.toMatchObject(refused('actions[0].Item'))
  })

  it('is refused in the transaction whose values a concurrent one has overwritten', async () => {
    const { outbox, writes } = recordOutbox()
    const values = { ':cents': 0 }
    const results = await Promise.allSettled(
      [-30, 30].map((cents) =>
        outbox.transact((tx) => book(tx, `account ${cents}`, Object.assign(values, { ':cents': cents }))),
      ),
    )
    expect(results).toMatchObject([
      { reason: refused('actions[0].ExpressionAttributeValues') },
      { status: 'fulfilled' },
    ])
    expect(writes).toMatchObject([{ Update: { ExpressionAttributeValues: { ':cents': 30 } } }])
  })
})

it.each<[string, (user: Record<string, unknown>) => unknown]>([
  ['removed', (user) => delete user['passwordHash']],
  ['added', (user) => Object.assign(user, { token: 'SECRET' })],
])('an attribute that is %s after `tx.put` is refused, and nothing is written', async (_, change) => {
  const { outbox, writes } = recordOutbox()
  const saving = outbox.transact((tx) => {
    const Item = { ...keyOf('a'), passwordHash: 'SECRET' }
    tx.put({ Item })
    change(Item)
  })
  await expect(saving).rejects.toMatchObject({
    ...refused('actions[0].Item'),
    message: expect.stringMatching(/^(?!.*SECRET).*`tx\.put`.*`structuredClone`/),
  })
  expect(writes).toEqual([])
})

it('a change after the callback has returned is not sent, even in a retry', async () => {
  const { outbox, dynamodb, requests } = setUpOutbox()
  const values = { ':cents': -30 }
  dynamodb
    .on(TransactWriteCommand)
    .callsFakeOnce(() => {
      values[':cents'] = 30
      throw canceled('TransactionConflict')
    })
    .resolves({})
  await outbox.transact((tx) => book(tx, 'payer', values))
  expect(requests()[1]?.items[0]?.Update?.ExpressionAttributeValues).toMatchObject({ ':cents': -30 })
})

describe('a transaction commits if', () => {
  it('an object is changed after its copy was added', async () => {
    const { outbox, writes } = recordOutbox()
    await outbox.transact((tx) => {
      const user = { ...keyOf('a'), passwordHash: 'hash' }
      tx.put({ Item: structuredClone(user) })
      user.passwordHash = ''
    })
    expect(writes).toMatchObject([{ Put: { Item: { passwordHash: 'hash' } } }])
  })

  it('an object is shared but not changed, or is changed between transactions', async () => {
    const { outbox, writes } = recordOutbox()
    const values = { ':cents': 0 }
    for (const cents of [1, 2]) {
      values[':cents'] = cents
      await outbox.transact((tx) => {
        for (const pk of ['a', 'b']) book(tx, pk, values)
      })
    }
    expect(writes).toMatchObject(
      [1, 1, 2, 2].map((cents) => ({ Update: { ExpressionAttributeValues: { ':cents': cents } } })),
    )
  })

  it('the action object is reused with a new item', async () => {
    const { outbox, writes } = recordOutbox()
    await outbox.transact((tx) => {
      const action = { Item: keyOf('a') }
      tx.put(action)
      action.Item = keyOf('b')
      tx.put(action)
    })
    expect(writes).toMatchObject([{ Put: { Item: keyOf('a') } }, { Put: { Item: keyOf('b') } }])
  })

  it('an item has unusual values, which reach the client as they were', async () => {
    class Money {
      readonly cents = 5
    }
    const marshallOptions = { convertClassInstanceToMap: true }
    const client = DynamoDBDocumentClient.from(rawClient(), { marshallOptions })
    const sent: unknown[] = []
    Object.assign(client, { send: async ({ input }: TransactWriteCommand) => sent.push(input.TransactItems) })
    const Item = {
      ...keyOf('a'),
      price: new Money(),
      exact: NumberValue.from('1.000000000000000000001'),
      bytes: [Buffer.from('a'), new Uint8Array([1])],
      bare: Object.assign(Object.create(null), { n: 1n }),
      nested: new Map([['tags', new Set(['x'])]]),
    }
    await setUpOutbox({ client }).outbox.transact((tx) => tx.put({ Item }))
    expect(sent).toStrictEqual([
      [
        {
          Put: {
            Item: { ...Item, obRevision: expect.any(String) },
            TableName: 'orders',
            ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
          },
        },
      ],
    ])
  })
})

it('an item that contains itself still gets an error that names the attribute', async () => {
  const loop: Record<string, unknown> = {}
  loop['self'] = loop
  await expect(
    recordOutbox().outbox.transact((tx) => tx.put({ Item: { ...keyOf('a'), loop } })),
  ).rejects.toThrow('Expected `loop` of action 0')
})

describe('a class instance with private state', () => {
  class Price {
    #cents = 500
    static {
      Object.defineProperty(Price.prototype, 'cents', { enumerable: true })
    }
    get cents() {
      return this.#cents
    }
    set cents(cents) {
      this.#cents = cents
    }
  }
  const recorder = () => recordOutbox({ marshallOptions: { convertClassInstanceToMap: true } })

  it('is written with the values of its getters', async () => {
    class Exact extends NumberValue {
      readonly #digits = '7'
      override toAttributeValue() {
        return { N: this.#digits }
      }
    }
    const { outbox, writes } = recorder()
    await outbox.transact((tx) =>
      tx.put({ Item: { ...keyOf('a'), price: new Price(), count: new Exact(0) } }),
    )
    expect(writes).toMatchObject([{ Put: { Item: { price: { cents: 500 }, count: 7 } } }])
  })

  it('is refused if it is added twice with different values', async () => {
    const price = new Price()
    const done = recorder().outbox.transact((tx) => {
      tx.put({ Item: { ...keyOf('a'), price } })
      price.cents = 1
      tx.put({ Item: { ...keyOf('b'), price } })
    })
    await expect(done).rejects.toMatchObject(refused('actions[0].Item'))
  })
})
