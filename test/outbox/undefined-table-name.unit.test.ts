import { expect, it } from 'vitest'
import type { Transaction } from '../../lib/index.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { emittedWarnings } from '../support/output.js'

const warnings = emittedWarnings()
const Key = { pk: 'A', sk: 'A' }

it.each<[string, (tx: Transaction, table: { TableName?: string }) => void]>([
  ['put', (tx, table) => tx.put({ ...table, Item: Key })],
  ['update', (tx, table) => tx.update({ ...table, Key, UpdateExpression: 'REMOVE a' })],
  ['delete', (tx, table) => tx.delete({ ...table, Key })],
  ['check', (tx, table) => tx.check({ ...table, Key, ConditionExpression: 'attribute_exists(a)' })],
])('`tx.%s` with `TableName: undefined` uses the default table, and warns once', async (method, add) => {
  const { outbox, writes } = recordOutbox()
  await outbox.transact((tx) => add(tx, {}))
  await outbox.transact((tx) => add(tx, { TableName: 'baskets' }))
  expect(warnings()).toEqual([])

  await outbox.transact((tx) => add(tx, { TableName: undefined }))
  await outbox.transact((tx) => add(tx, { TableName: undefined }))
  expect(writes[2]).toEqual(writes[0])
  expect(warnings()).toEqual([expect.stringMatching(`^OUTBOX_UNDEFINED_TABLE: .*tx.${method}`)])
})
