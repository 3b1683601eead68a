import { GetQueueAttributesCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import type { AwsClients } from '../../../commands/shared/aws/clients.js'
import { QueueDepths } from '../../../console/watch/resource-counts.js'

it('reads the depth of a queue again after a failed read, even without new activity', async () => {
  const sqs = new SQSClient({ region: 'us-east-1' })
  mockClient(sqs)
    .on(GetQueueAttributesCommand)
    .rejectsOnce(new Error('throttled'))
    .resolves({ Attributes: { ApproximateNumberOfMessages: '3' } })
  const depths = new QueueDepths({ sqs } as unknown as AwsClients, ['url'])
  await expect(depths.refresh()).rejects.toThrow('throttled')
  await depths.refresh()
  expect(depths.of('url')).toBe(3)
})

it('notices that messages have expired, and then stops reading the empty queue', async () => {
  const sqs = new SQSClient({ region: 'us-east-1' })
  const mock = mockClient(sqs)
  mock
    .resolvesOnce({ Attributes: { ApproximateNumberOfMessages: '3' } })
    .resolves({ Attributes: { ApproximateNumberOfMessages: '0' } })
  const depths = new QueueDepths({ sqs } as unknown as AwsClients, ['url'])
  for (let round = 0; round < 3; round += 1) await depths.refresh()
  expect([depths.of('url'), mock.calls().length]).toEqual([0, 2])
})
