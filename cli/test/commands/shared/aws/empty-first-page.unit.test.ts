// AWS may answer a listing with an empty page and a cursor.

import { ListEventSourceMappingsCommand } from '@aws-sdk/client-lambda'
import { ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3'
import { ListSchedulesCommand } from '@aws-sdk/client-scheduler'
import { GetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { findSweepSchedule } from '../../../../commands/shared/aws/sweep-schedule.js'
import { inspect } from '../../../../commands/shared/leftovers/contents.js'

function setUp() {
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  return { ...clients, caller: async () => 'arn:aws:iam::111122223333:role/OnCall' }
}

it('finds the sweep schedule on a later page', async () => {
  const clients = setUp()
  const schedule = {
    Name: 'sweep',
    Target: { Arn: 'arn:aws:lambda:us-east-1:111122223333:function:sweeper' },
  }
  mockClient(clients.scheduler)
    .on(ListSchedulesCommand)
    .callsFake(({ NextToken }) => (NextToken ? { Schedules: [schedule] } : { Schedules: [], NextToken: '2' }))
  const outbox = { stack: 'Shop', sweeperFunctionName: 'sweeper' }
  const listStack = async () => ({ physicalIds: () => ['sweep'] })
  expect(await findSweepSchedule(clients, outbox as never, listStack as never)).toEqual(schedule)
})

it('finds the function that reads a former queue on a later page', async () => {
  const clients = setUp()
  mockClient(clients.sqs)
    .on(GetQueueAttributesCommand)
    .resolves({ Attributes: { QueueArn: 'queue' } })
  mockClient(clients.lambda)
    .on(ListEventSourceMappingsCommand)
    .callsFake(({ Marker }) =>
      Marker ? { EventSourceMappings: [{ State: 'Enabled' }] } : { EventSourceMappings: [], NextMarker: '2' },
    )
  expect(await inspect(clients, {} as never, { kind: 'queue', address: 'url' } as never, 0)).toBe('in use')
})

it("finds a former bucket's dead letters on a later page, and reads no further", async () => {
  const s3 = mockClient(S3Client)
  onTestFinished(() => s3.restore())
  s3.on(ListObjectsV2Command).callsFake(({ ContinuationToken }) => ({
    Contents: ContinuationToken ? [{ Key: 'letter' }] : [],
    IsTruncated: true,
    NextContinuationToken: 'next',
  }))
  const contents = await inspect(setUp(), {} as never, { kind: 'bucket', address: 'letters' } as never, 0)
  expect(contents).toEqual({ count: 1, isLowerBound: true })
  expect(s3.calls()).toHaveLength(2)
})
