import { DeleteMessageBatchCommand, ReceiveMessageCommand } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { FakeClock } from '../../../../../test/support/fake-clock.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { deleteNotices } from '../../../../commands/shared/rows/notices.js'
import type { SelectedRow } from '../../../../commands/shared/rows/row-summary.js'

const outbox = {
  name: 'outbox',
  tableName: 'table',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'expiresAt',
  deadLetterQueueUrl: 'queue',
  environment: {},
}
const partition = 'OUTBOX#Order#1'
const diedAt = '2026-03-01T12:00:00.000Z#0badcafe'

it('reports a notice that SQS did not delete, also if the queue was read to its end', async () => {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(clients.close)
  const queue = mockClient(clients.sqs)
  const Body = JSON.stringify({ row: { partitionKey: partition, sortKey: 'e1' }, diedAt, requestedBy: 'ops' })
  queue.onAnyCommand().resolves({})
  queue
    .on(ReceiveMessageCommand)
    .resolvesOnce({ Messages: [{ MessageId: 'm', ReceiptHandle: 'm', Body }] })
    .resolves({})
  queue
    .on(DeleteMessageBatchCommand)
    .resolves({ Failed: [{ Id: '0', Code: 'InternalError', SenderFault: false }] })
  // The second row has no notice, so the search does not stop early.
  const rows = ['e1', 'e2'].map((sort) => ({ key: { partition, sort }, diedAt }) as SelectedRow)
  await expect(deleteNotices(clients, outbox, rows, { clock: new FakeClock() })).rejects.toThrow(
    'SQS did not delete 1 notice',
  )
})
