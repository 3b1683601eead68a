import { DeleteCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { newFence } from '../../../../lib/store/row.js'
import { FakeClock, START } from '../../../../test/support/fake-clock.js'
import { listNotReached } from '../../../commands/erase/finding.js'
import { eraseRows, searchTable } from '../../../commands/erase/outbox-places.js'
import { UNATTENDED } from '../../../commands/operation.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'

const row = (sk: string, obStatus: string, owner: string) => ({
  pk: 'OUTBOX#Order#1',
  sk,
  obStatus,
  obShard: `${owner}#us-east-1#00`,
  obDue: newFence(START),
})

async function setUp(first: ReturnType<typeof row>[], options: { undelivered?: true } = {}) {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(() => clients.close())
  const rows = new Map(first.map((one) => [one.sk, one]))
  const stub = mockClient(clients.documents)
  stub.on(QueryCommand).callsFake(() => ({ Items: [...rows.values()] }))
  stub.on(DeleteCommand).callsFake(({ Key }) => void rows.delete(Key.sk))
  const aggregate = { aggregateType: 'Order', aggregateId: '1' }
  const context = {
    clients,
    outbox: {
      name: 'outbox',
      tableName: 'table',
      keys: { partitionKey: 'pk', sortKey: 'sk' },
      ttlAttribute: 'expiresAt',
      environment: { OUTBOX_SOURCE: 'shop' },
    },
    options,
    clock: new FakeClock(),
  }
  const found = await searchTable(context, aggregate)
  const erase = async () => {
    const erased = await eraseRows(context, found, () => false, UNATTENDED)
    return { events: erased.events, gaps: listNotReached(erased) }
  }
  return { found, erase, rows }
}

it('leaves an undelivered row without --undelivered', async () => {
  const { found, erase, rows } = await setUp([
    row('a', 'PUBLISHED', 'A'),
    row('b', 'PENDING', 'R'),
    row('c', 'EDITED', 'R'),
  ])
  expect(found.undelivered).toEqual(['1 retrying event', '1 unknown event'])
  expect(await erase()).toEqual({ events: 1, gaps: ['2 events left: run it again'] })
  expect([...rows.keys()]).toEqual(['b', 'c'])
})

it('leaves a row that was written after the user saw the plan, even with --undelivered', async () => {
  const { erase, rows } = await setUp([row('a', 'PENDING', 'P')], { undelivered: true })
  rows.set('new', row('new', 'PENDING', 'P'))
  expect(await erase()).toEqual({ events: 1, gaps: ['1 event left: run it again'] })
  expect([...rows.keys()]).toEqual(['new'])
})

it('erases a row that was written under a former source', async () => {
  const former = { ...row('a', 'PUBLISHED', 'A'), obSource: 'former' }
  const { erase } = await setUp([former])
  expect(await erase()).toEqual({ events: 1, gaps: [] })
})
