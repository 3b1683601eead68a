import { describe, expect, it, vi } from 'vitest'
import { effectTransactions } from '../../../lib/consumer/inbox/effect-transactions.js'
import { InboxStore } from '../../../lib/consumer/inbox/inbox-store.js'
import { TransactionalInbox } from '../../../lib/consumer/inbox/transactional-inbox.js'
import { readMessage } from '../../../lib/consumer/message/message.js'
import { RecordedTable } from '../../../lib/testing/recorded-table.js'
import { FakeClock } from '../../support/fake-clock.js'
import { paid } from '../set-up.js'

function setUp(keepsPositions: boolean) {
  const table = { tableName: 'inbox', keys: { partitionKey: 'pk' }, ttlAttribute: 'ttl', ttlSeconds: 1 }
  const { client } = new RecordedTable({ ...table, marshallOptions: {}, hasInbox: true })
  const send = vi.spyOn(client, 'send')
  const timing = { clock: new FakeClock(), random: () => 0 }
  const inbox = new TransactionalInbox({
    store: new InboxStore(client, 'recorded', table),
    transact: effectTransactions({ ...table, ...timing, client }),
    keepsPositions,
    ...timing,
  })
  const namesPosition = () => send.mock.calls.map(([{ input }]) => JSON.stringify(input).includes('ORDER#'))
  return { inbox, namesPosition }
}

describe('TransactionalInbox', () => {
  it.each([
    [true, 'first'],
    [false, undefined],
  ])('with keepsPositions: %s, runs the effect once, with the order %s', async (keepsPositions, order) => {
    const { inbox, namesPosition } = setUp(keepsPositions)
    const { metadata } = readMessage(paid('a', 1))
    const orders: unknown[] = []
    await inbox.handle(metadata, (_, given) => orders.push(given))
    expect(await inbox.handle(metadata, () => orders.push('again'))).toEqual({ kind: 'duplicate' })
    expect(orders).toEqual([order])
    expect(namesPosition()).toEqual([keepsPositions, keepsPositions, keepsPositions])
  })
})
