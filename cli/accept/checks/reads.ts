// The guard of `tx.get` compares every value of an item in a condition. If DynamoDB took equal values for different ones,
// the item could never be written. If it took different values for equal ones, an update would be lost.

import { type AttributeValue, DynamoDBClient, PutItemCommand } from '@aws-sdk/client-dynamodb'
import { isOutboxError } from '../../../lib/errors.js'
import { Outbox } from '../../../lib/outbox/outbox.js'
import type { StoredItem } from '../../../lib/outbox/reads/read-set.js'
import type { Check, CheckContext } from '../check.js'

const AS_PLANNED = 'only unchanged items committed'

/** Each function returns a value that differs as little as possible for another digit. */
const VALUES: Readonly<Record<string, (digit: number) => AttributeValue>> = {
  map: (digit) => ({
    M: { z: { S: '' }, none: { NULL: true }, empty: { M: {} }, a: { M: { n: { N: `${digit}` } } } },
  }),
  list: (digit) => ({ L: [{ BOOL: true }, { L: [] }, { M: { tags: { SS: ['z', `${digit}`] } } }] }),
  'string set': (digit) => ({ SS: ['z', 'ä', `${digit}`] }),
  'number set': (digit) => ({ NS: ['10', '3.0', `${digit}`] }),
  'binary set': (digit) => ({ BS: [Uint8Array.of(255), Uint8Array.of(digit)] }),
  binary: (digit) => ({ B: Uint8Array.of(0, 255, digit) }),
  'long integer': (digit) => ({ N: `${'9'.repeat(37)}${digit}` }),
  'long fraction': (digit) => ({ N: `0.${'3'.repeat(37)}${digit}` }),
}

type BuildItem = (digit: number) => StoredItem

const ITEMS: readonly (readonly [string, BuildItem])[] = [
  ...Object.entries(VALUES).map(([name, build]): [string, BuildItem] => [
    name,
    (digit) => ({ value: build(digit) }),
  ]),
  [
    '100 attributes',
    (digit) =>
      Object.fromEntries(Array.from({ length: 100 }, (_, n) => [`a${n}`, { N: `${n === 99 ? digit : n}` }])),
  ],
]

export const TRANSACTION_READS: Check = {
  id: 'transaction-reads',
  kind: 'requirement',
  assumption:
    'A condition compares maps, lists, sets, binary values and 38-digit numbers exactly, and can compare 100 attributes.',
  dependents: ['lib/outbox/reads/read-guard.ts', 'docs/guarantees.md'],
  expected: AS_PLANNED,
  run: async (context) => {
    const wrong: string[] = []
    try {
      for (const [name, build] of ITEMS) {
        if (!(await commits(context, build(1)))) wrong.push(`unchanged ${name}: rejected`)
        if (await commits(context, build(1), build(2))) wrong.push(`changed ${name}: committed`)
      }
    } catch (error) {
      // DynamoDB can refuse the whole request, or cancel it because of one action.
      if (!/Validation(Exception|Error)/.test(String(error))) throw error
      return { actual: 'a request was invalid', detail: String(error) }
    }
    return wrong.join(', ') || AS_PLANNED
  },
}

/** Reads an item, and overwrites each attribute. The stored items have no revision, so only their values can differ. */
async function commits(context: CheckContext, item: StoredItem, meanwhile?: StoredItem): Promise<boolean> {
  const client = context.client(DynamoDBClient)
  const TableName = context.output('FifoInbox')
  const pk = 'READ#item'
  const store = (content: StoredItem) =>
    client.send(new PutItemCommand({ TableName, Item: { pk: { S: pk }, ...content } }))
  const outbox = new Outbox({
    tableName: TableName,
    keys: { partitionKey: 'pk' },
    source: 'accept',
    client,
    clock: context.clock,
  })
  await store(item)
  try {
    await outbox.transact(async (tx) => {
      await tx.get({ Key: { pk } })
      if (meanwhile !== undefined) await store(meanwhile)
      tx.put({ Item: { pk, ...Object.fromEntries(Object.keys(item).map((name) => [name, 'written'])) } })
    })
    return true
  } catch (error) {
    if (isOutboxError(error, 'CONFLICT')) return false
    throw error
  }
}
