import { DynamoDBDocumentClient, NumberValue, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import { defineConsumer, type Transaction } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'
import { canceled, rawClient, setUpOutbox } from '../support/mocked-outbox.js'

const keyOf = (pk: string) => ({ pk, sk: 'A' })
const book = (tx: Transaction, pk: string, values: Record<string, unknown>) =>
  tx.update({ Key: keyOf(pk), UpdateExpression: 'ADD cents :cents', ExpressionAttributeValues: values })
const booked = (...amounts: number[]) =>
  amounts.map((cents) => ({ Update: { ExpressionAttributeValues: { ':cents': cents } } }))

function transfer(tx: Transaction): void {
  const values = { ':cents': -30 }
  book(tx, 'payer', values)
  values[':cents'] = 30
  book(tx, 'payee', values)
}

describe('an object that is added twice with different content is saved as it was at each call', () => {
  it('by a writer', async () => {
    const { outbox, writes } = recordOutbox()
    await outbox.transact(transfer)
    expect(writes).toMatchObject(booked(-30, 30))
  })

  it('by a consumer without an outbox', async () => {
    const accounts = defineConsumer('Accounts', { events: [orderPaid], effects: 'transaction' })
    const { deliver, writes } = recordConsumer(accounts, { OrderPaid: (_, tx) => transfer(tx) })
    await deliver(payment('o-1'))
    expect(writes).toMatchObject(booked(-30, 30))
  })

  it.each<[string, object, (shared: never) => unknown, unknown, unknown]>([
    ['an object', { n: 1 }, (shared: { n: number }) => Object.assign(shared, { n: 2 }), { n: 1 }, { n: 2 }],
    ['a list', [1], (shared: number[]) => shared.push(2), [1], [1, 2]],
    ['a Set', new Set([1]), (shared: Set<number>) => shared.add(2), new Set([1]), new Set([1, 2])],
    ['a Map', new Map([['n', 1]]), (shared: Map<string, number>) => shared.set('n', 2), { n: 1 }, { n: 2 }],
    ['bytes', Uint8Array.of(1), (shared: Uint8Array) => shared.fill(2), Uint8Array.of(1), Uint8Array.of(2)],
  ])('if it is %s deep inside two items', async (_, shared, change, before, after) => {
    const { outbox, items } = recordOutbox()
    await outbox.transact((tx) => {
      tx.put({ Item: { ...keyOf('a'), deep: [{ shared }] } })
      change(shared as never)
      tx.put({ Item: { ...keyOf('b'), shared } })
    })
    expect(items.get({ Key: keyOf('a') })).toEqual({ ...keyOf('a'), deep: [{ shared: before }] })
    expect(items.get({ Key: keyOf('b') })).toEqual({ ...keyOf('b'), shared: after })
  })

  it('by two concurrent transactions', async () => {
    const { outbox, writes } = recordOutbox()
    const values = { ':cents': 0 }
    await Promise.all(
      [-30, 30].map((cents) =>
        outbox.transact((tx) => book(tx, `account ${cents}`, Object.assign(values, { ':cents': cents }))),
      ),
    )
    expect(writes).toMatchObject(booked(-30, 30))
  })
})

type User = Record<string, unknown> & { roles: string[] }

describe.each([
  ['a new item', false],
  ['an item that `tx.get` has read', true],
])('%s is saved as it was at `tx.put`', (_, reads) => {
  it.each<[string, (user: User) => unknown]>([
    ['an attribute is removed', (user) => delete user['passwordHash']],
    ['an attribute is added', (user) => Object.assign(user, { token: 'token' })],
    ['a list is sorted', (user) => user.roles.sort()],
    ['its key is changed', (user) => Object.assign(user, keyOf('b'))],
  ])('if %s afterwards', async (_, change) => {
    const Key = keyOf('a')
    const newUser = () => ({ ...Key, passwordHash: 'hash', roles: ['writer', 'admin'] })
    const { outbox, items, writes } = recordOutbox({ items: reads ? [Key] : [] })
    await outbox.transact(async (tx) => {
      if (reads) await tx.get({ Key })
      const Item = newUser()
      tx.put({ Item })
      change(Item)
    })
    expect(items.get({ Key })).toEqual(newUser())
    expect(writes).toHaveLength(1)
  })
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
  expect(requests()[1]?.items[0]?.Update?.ExpressionAttributeValues).toEqual({
    ':cents': -30,
    ':obRevision': expect.any(String),
  })
})

describe('a transaction commits if', () => {
  it('an object is shared but not changed, or is changed between transactions', async () => {
    const { outbox, writes } = recordOutbox()
    const values = { ':cents': 0 }
    for (const cents of [1, 2]) {
      values[':cents'] = cents
      await outbox.transact((tx) => {
        for (const pk of ['a', 'b']) book(tx, pk, values)
      })
    }
    expect(writes).toMatchObject(booked(1, 1, 2, 2))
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

  it('is saved with the values that it had at each call', async () => {
    const price = new Price()
    const { outbox, writes } = recorder()
    await outbox.transact((tx) => {
      tx.put({ Item: { ...keyOf('a'), price } })
      price.cents = 1
      tx.put({ Item: { ...keyOf('b'), price } })
    })
    expect(writes).toMatchObject([500, 1].map((cents) => ({ Put: { Item: { price: { cents } } } })))
  })
})
