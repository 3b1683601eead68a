import { DeleteCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { newFence } from '../../../../lib/store/row.js'
import { FakeClock, START } from '../../../../test/support/fake-clock.js'
import { Notes } from '../../../commands/erase/notes.js'
import { tablePlace } from '../../../commands/erase/outbox-places.js'
import { UNATTENDED } from '../../../commands/operation.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'

const row = (sk: string, obStatus: string, owner: string) => ({
  pk: 'OUTBOX#Order#1',
  sk,
  obStatus,
  obShard: `${owner}#us-east-1#00`,
  obDue: newFence(START),
})

function setUp(first: ReturnType<typeof row>[], options: { undelivered?: true } = {}) {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(() => clients.close())
  const rows = new Map(first.map((one) => [one.sk, one]))
  const stub = mockClient(clients.documents)
  stub.on(QueryCommand).callsFake(() => ({ Items: [...rows.values()] }))
  stub.on(DeleteCommand).callsFake(({ Key }) => void rows.delete(Key.sk))
  const aggregate = { aggregateType: 'Order', aggregateId: '1' }
  const place = tablePlace({
    clients,
    outbox: {
      name: 'outbox',
      tableName: 'table',
      keys: { partitionKey: 'pk', sortKey: 'sk' },
      ttlAttribute: 'expiresAt',
      environment: { OUTBOX_SOURCE: 'shop' },
    },
    aggregate,
    notes: new Notes(aggregate),
    options,
    clock: new FakeClock(),
  })
  return { place, rows }
}

it('leaves an undelivered row without --undelivered', async () => {
  const { place, rows } = setUp([
    row('a', 'PUBLISHED', 'A'),
    row('b', 'PENDING', 'R'),
    row('c', 'EDITED', 'R'),
  ])
  expect((await place.find()).undelivered).toEqual(['1 retrying event', '1 unknown event'])
  expect(await place.erase(UNATTENDED)).toEqual({ events: 1, gaps: ['2 events left: run it again'] })
  expect([...rows.keys()]).toEqual(['b', 'c'])
})

it('leaves a row that was written after the user saw the plan, even with --undelivered', async () => {
  const { place, rows } = setUp([row('a', 'PENDING', 'P')], { undelivered: true })
  await place.find()
  rows.set('new', row('new', 'PENDING', 'P'))
  expect(await place.erase(UNATTENDED)).toEqual({ events: 1, gaps: ['1 event left: run it again'] })
  expect([...rows.keys()]).toEqual(['new'])
})

it('erases a row that was written under a former source', async () => {
  const former = { ...row('a', 'PUBLISHED', 'A'), obSource: 'former' }
  const { place } = setUp([former])
  await place.find()
  expect(await place.erase(UNATTENDED)).toEqual({ events: 1, gaps: [] })
})
