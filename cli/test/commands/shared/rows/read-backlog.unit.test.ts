import { QueryCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { MAX_SCANNED } from '../../../../../lib/store/backlog.js'
import { OwnerIndex } from '../../../../../lib/store/owner-index.js'
import { newFence } from '../../../../../lib/store/row.js'
import { START } from '../../../../../test/support/fake-clock.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { readBacklog } from '../../../../commands/shared/rows/read-backlog.js'

const REGION = 'us-east-1'
const ROW = { pk: 'OUTBOX#Order#1', sk: 'e', obShard: `P#${REGION}#00`, obDue: newFence(START) }

async function countAfterScan(scanned: object[] | Error) {
  const { documents, close } = awsClients({ region: REGION })
  onTestFinished(close)
  const table = mockClient(documents)
  table.on(QueryCommand).resolves({})
  if (scanned instanceof Error) table.on(ScanCommand).rejects(scanned)
  else table.on(ScanCommand).resolves({ Items: scanned })
  const index = new OwnerIndex(documents, {
    tableName: 'table',
    ttlAttribute: 'ttl',
    keys: { partitionKey: 'pk', sortKey: 'sk' },
  })
  const { pending } = await readBacklog(index, REGION)
  return { pending, queries: table.commandCalls(QueryCommand).length }
}

it('counts a small index without a query', async () => {
  expect(await countAfterScan([ROW])).toEqual({ pending: 1, queries: 0 })
})

it.each([
  ['the index is large', Array(MAX_SCANNED + 1).fill(ROW)],
  ['the index has a stray row', [{ ...ROW, obDue: 'edited' }]],
  ['the role may not scan', Object.assign(new Error('denied'), { name: 'AccessDeniedException' })],
])('queries each partition if %s', async (_, scanned) => {
  expect(await countAfterScan(scanned)).toEqual({ pending: 0, queries: 192 })
})
