import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Outbox, Transaction } from '../../../lib/index.js'
import { recordOutbox } from '../../../lib/testing/index.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { capturedOutput, emittedWarnings } from '../../support/output.js'
import { asAnotherRequest, newEvent, setUpReads } from '../set-up-reads.js'

const engine = useDynamoDbEngine()
capturedOutput()
const warnings = emittedWarnings()
afterEach(() => vi.unstubAllEnvs())

type Work = (tx: Transaction) => unknown

const Key = { pk: 'member', sk: '-' }
const MEMBER = { ...Key, n: 1, old: 1 }
const CONFLICT = { code: 'CONFLICT' }
const PLACEHOLDERS = {
  ExpressionAttributeNames: { '#r': 'obRevision', '#n': 'n' },
  ExpressionAttributeValues: { ':v': 5, ':mine': 'mine', ':obRevision': 7 },
}

/** An update with the placeholders that its expression uses. */
function updateOf(UpdateExpression: string) {
  const members = Object.entries(PLACEHOLDERS).flatMap(([member, all]) => {
    const used = Object.entries(all).filter(([name]) => UpdateExpression.includes(name))
    return used.length > 0 ? [[member, Object.fromEntries(used)]] : []
  })
  return { Key, UpdateExpression, ...Object.fromEntries(members) }
}

const update = (expression: string) => (tx: Transaction) => tx.update(updateOf(expression))
const put = (attributes: object) => (tx: Transaction) => tx.put({ Item: { ...MEMBER, ...attributes } })

/** Reads the member, lets each rival commit, and then writes another item. */
const readBefore = (outbox: Outbox, ...rivals: Work[]) =>
  outbox.transact(async (tx) => {
    await tx.get({ Key })
    for (const rival of rivals) await asAnotherRequest(() => outbox.transact(rival))
    tx.put({ Item: { pk: 'fee', sk: '-' } })
  })

/** The table has a member without a revision. */
async function setUp() {
  const app = setUpReads(await engine.table())
  await app.seed(MEMBER)
  return app
}

describe.each<[string, () => Promise<{ outbox: Outbox }>]>([
  ['a table', setUp],
  ['a recorder', async () => recordOutbox({ items: [MEMBER] })],
])('in %s', (_, start) => {
  it.each<[string, Work[]]>([
    ['a put that adds an attribute', [put({ checkedIn: true })]],
    ['a put that changes no value', [put({})]],
    ['a SET of a new attribute', [update('SET checkedIn = :v')]],
    ['an ADD of a new attribute', [update('ADD visits :v')]],
    ['a REMOVE', [update('REMOVE #n')]],
    ['a new attribute, and a REMOVE of the revision', [update('ADD visits :v'), update('REMOVE obRevision')]],
  ])('a read conflicts with %s', async (_, rivals) => {
    await expect(readBefore((await start()).outbox, ...rivals)).rejects.toMatchObject(CONFLICT)
  })

  it('a read does not conflict with a check, or with a write of another item', async () => {
    const check: Work = (tx) => tx.check({ Key, ConditionExpression: 'attribute_exists(pk)' })
    await expect(readBefore((await start()).outbox, check, put({ pk: 'other' }))).resolves.toBeUndefined()
  })

  it('`tx.get` leaves the revision out', async () => {
    const { outbox } = await start()
    await outbox.transact(put({ obRevision: 'mine' }))
    expect(await outbox.transact((tx) => tx.get({ Key }))).toEqual(MEMBER)
  })
})

// With a hash of the write as its revision, the item would be back at the revision that was read.
it('a read conflicts with a new attribute, even if the write before the read is then repeated', async () => {
  const { outbox } = await setUp()
  const heartbeat = update('SET n = :v')
  await outbox.transact(heartbeat)
  await expect(readBefore(outbox, update('SET checkedIn = :v'), heartbeat)).rejects.toMatchObject(CONFLICT)
})

it('a read conflicts with a put that brings along the revision that was read', async () => {
  const { outbox, stored } = await setUp()
  await outbox.transact(put({}))
  const rival = put({ ...(await stored(Key)), checkedIn: true })
  await expect(readBefore(outbox, rival)).rejects.toMatchObject(CONFLICT)
})

describe.each([false, true])("a caller's own action on `obRevision` (after `tx.get`: %s)", (reads) => {
  it.each<[string, object]>([
    ['SET obRevision = :mine', {}],
    ['SET obRevision = :mine, n = :v', { n: 5 }],
    ['SET n = :v, #r = :mine', { n: 5 }],
    ['SET n = :v, #r = if_not_exists(#r, :mine), a = if_not_exists(a, :v)', { n: 5, a: 5 }],
    ['set#r=:mine,#n=:v', { n: 5 }],
    ['SET n = :v, #r = :mine ADD a :v', { n: 5, a: 5 }],
    ['ADD n :v SET #r = :v', { n: 6 }],
    ['ADD obRevision :v, n :v', { n: 6 }],
    ['REMOVE obRevision', {}],
    ['REMOVE #r, #n', { n: undefined }],
    ['REMOVE #n,obRevision SET a = :v', { n: undefined, a: 5 }],
    ['SET n = :v\nREMOVE #r', { n: 5 }],
    ['SET n = :obRevision, obRevisions = :v', { n: 7, obRevisions: 5 }],
  ])('is replaced, and the rest of %j applies', async (expression, change) => {
    const { outbox, stored } = await setUp()
    await outbox.transact(async (tx) => {
      if (reads) await tx.get({ Key })
      update(expression)(tx)
    })
    expect(await stored(Key)).toEqual({ ...MEMBER, ...change, obRevision: expect.stringMatching(/^\w{12}$/) })
  })
})

it('a condition keeps the placeholders that it shares with an action on the revision', async () => {
  const { outbox, stored } = await setUp()
  await outbox.transact((tx) =>
    tx.update({ ...updateOf('SET #r = :mine, n = :v'), ConditionExpression: '#r <> :mine' }),
  )
  expect(await stored(Key)).toMatchObject({ n: 5 })
})

it('an update that only removes gets no revision', async () => {
  const { outbox, stored } = await setUp()
  await outbox.transact(update('REMOVE #n'))
  expect(await stored(Key)).toEqual({ ...Key, old: 1 })
})

it('`details.item` of a failed condition leaves the revision out', async () => {
  const { outbox } = await setUp()
  await outbox.transact(put({}))
  const error = await outbox
    .transact((tx) => tx.put({ Item: Key, ConditionExpression: 'attribute_not_exists(pk)' }))
    .catch((thrown) => thrown)
  expect(error.details.item).toEqual(MEMBER)
})

it("an event's row, an idempotency record and an inbox item get no revision", async () => {
  const { outbox, deliver, client, tableName: TableName } = await setUp()
  await outbox.transact((tx) => tx.publish(newEvent()), { idempotency: { key: 'k', input: 1 } })
  expect(await deliver((_, tx) => put({})(tx))).toEqual([])
  const { Items = [] } = await client.send(new ScanCommand({ TableName, ConsistentRead: true }))
  expect(Items).toHaveLength(4)
  expect(Items.filter((item) => 'obRevision' in item)).toMatchObject([Key])
})

describe('a recorder shows', () => {
  it('a put without the revision', async () => {
    const { outbox, writes, items } = recordOutbox()
    await outbox.transact(put({}))
    expect(writes).toEqual([{ Put: expect.objectContaining({ Item: MEMBER }) }])
    expect(items.get({ Key })).toEqual(MEMBER)
  })

  it.each([
    'SET n = :v',
    'set#n=:v',
    'ADD n :v',
    'REMOVE a SET n = :obRevision',
    'ADD n :v REMOVE a',
    'REMOVE a',
  ])('the update `%s` as it was written', async (expression) => {
    const { outbox, writes } = recordOutbox({ tableName: 'gym' })
    await outbox.transact(update(expression))
    const { ReturnValuesOnConditionCheckFailure: _, ...recorded } = Object(writes[0]?.['Update'])
    expect([recorded, warnings()]).toEqual([{ TableName: 'gym', ...updateOf(expression) }, []])
  })
})
