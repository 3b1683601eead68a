import { expect, it } from 'vitest'
import type { Transaction } from '../../lib/index.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { payment } from '../support/events.js'

const Key = { pk: 'a', sk: '-' }

it.each<[string, (tx: Transaction) => unknown]>([
  ['a read with `TableName: undefined`', (tx) => tx.get({ Key, TableName: undefined })],
  ['a read with a projection', (tx) => tx.get({ Key, ProjectionExpression: 'n' } as never)],
  [
    'a write with `TableName: undefined`',
    (tx) => tx.delete({ Key: { ...Key, pk: 'b' }, TableName: undefined }),
  ],
  ['a write without its key', (tx) => tx.delete({} as never)],
])('nothing commits if the callback catches the error of %s', async (_, call) => {
  const { outbox, writes, events } = recordOutbox({ items: [{ ...Key, n: 500 }] })

  const committing = outbox.transact(async (tx) => {
    await (async () => call(tx))().catch(() => undefined)
    tx.put({ Item: { ...Key, n: 1 } })
    tx.publish(payment('a'))
  })

  await expect(committing).rejects.toMatchObject({ code: 'INVALID_CONFIGURATION' })
  expect([writes, events]).toEqual([[], []])
})
