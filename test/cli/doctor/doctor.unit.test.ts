import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../lib/cli/doctor/check.js'
import { START } from '../../support/fake-clock.js'
import { dueBefore, finding, gone, HOUR, MINUTE, named, PATTERN, TABLE, type World } from './set-up.js'

describe('checks', () => {
  const [index] = TABLE.GlobalSecondaryIndexes ?? []

  it.each<[string, World, string]>([
    ['table', { table: gone() }, 'There is no table table'],
    ['table', { table: { TableStatus: 'ARCHIVED' } }, 'table is ARCHIVED'],
    [
      'keys',
      { table: { KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }] } },
      "The table's keys are id, but the outbox is configured with pk and sk",
    ],
    [
      'keys',
      { table: { AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }] } },
      'Key attribute sk is not a string',
    ],
    [
      'stream',
      { table: { StreamSpecification: undefined } },
      'The table has no stream: the relay gets nothing',
    ],
    [
      'stream',
      { table: { StreamSpecification: { StreamEnabled: true, StreamViewType: 'KEYS_ONLY' } } },
      'The stream has KEYS_ONLY, without new images, so the relay cannot read the events',
    ],
    [
      'index',
      { table: { GlobalSecondaryIndexes: [] } },
      'The table has no index outbox-by-owner: nothing is retried',
    ],
    [
      'index',
      { table: { GlobalSecondaryIndexes: [{ ...index, Projection: { ProjectionType: 'ALL' } }] } },
      'outbox-by-owner has HASH obShard,RANGE obDue and ALL, but needs HASH obShard,RANGE obDue, KEYS_ONLY',
    ],
    [
      'index',
      { table: { GlobalSecondaryIndexes: [{ ...index, IndexStatus: 'CREATING' }] } },
      'outbox-by-owner is CREATING',
    ],
    ['relay mapping', { mapping: gone() }, 'There is no mapping uuid: events wait for the sweeper'],
    [
      'relay mapping',
      { mapping: { LastProcessingResult: 'PROBLEM: Function call failed' } },
      'It is Enabled, its last result: PROBLEM: Function call failed',
    ],
    [
      'mapping source',
      { mapping: { EventSourceArn: 'arn:old' } },
      "The relay's mapping reads arn:old, but the table's stream is arn:stream",
    ],
    [
      'mapping filter',
      { mapping: { FilterCriteria: { Filters: [{ Pattern: PATTERN.replace('us-', 'eu-') }] } } },
      `The filter should select only new rows written in us-east-1, but it is ${PATTERN.replace('us-', 'eu-')}`,
    ],
    [
      'mapping settings',
      { mapping: { StartingPosition: 'LATEST', ParallelizationFactor: 2, MaximumRecordAgeInSeconds: -1 } },
      'it starts at LATEST, which skips events; its parallelization factor is 2: events of an aggregate lose their order; it has no maximum record age: a day-long outage loses records in the stream',
    ],
    [
      'mapping settings',
      { mapping: { FunctionResponseTypes: [], DestinationConfig: {} } },
      'it ignores partial responses: delivered events are sent again; it has no on-failure queue: discarded records are not reported',
    ],
    ['functions', {}, "Some of the outbox's functions are missing: relay, redrive"],
    ['sweeps', {}, 'None in the last 65 minutes: nothing is retried'],
    ['sweeps', { sweeps: [1, 1, 1], silence: 7 }, 'None for 7 min. Before that, there was one every 1 min'],
    [
      'relay-failure queue',
      {},
      'The queue is missing, so records that the stream mapping discards are not reported',
    ],
    ["rows' Regions", {}, 'Rows wait for Regions where this table has no replica: 1 for eu-west-1'],
    [
      "rows' Regions",
      { table: { Replicas: [{ RegionName: 'eu-west-1', ReplicaStatus: 'REGION_DISABLED' }] } },
      'Rows wait for Regions where this table has no replica: 1 for eu-west-1',
    ],
    [
      'archive',
      { bucket: 'b', s3: named('NoSuchBucket') },
      'There is no bucket b, so events wait in the table to be archived',
    ],
    [
      'archive',
      { bucket: 'b', s3: named('PermanentRedirect') },
      "Bucket b is not in the sweeper's Region, us-east-1, so events wait in the table to be archived",
    ],
    [
      'waiting for archive',
      { bucket: 'b', dues: [dueBefore(6 * HOUR), dueBefore(HOUR)] },
      'Published events have been due for the archive for 6 h 0 min',
    ],
    [
      'waiting for archive',
      { dues: [dueBefore(24 * HOUR)] },
      'The archive is off, and the events that waited for it should have expired 1 d 0 h ago. The sweeper has not set their TTL',
    ],
  ])('%s: a problem', async (check, world, what) => {
    expect(await finding(check, world)).toEqual([
      { check, result: 'problem', what, mend: expect.any(String) },
    ])
  })

  it.each<[string, World, Finding['result'], string]>([
    [
      'mapping filter',
      {
        mapping: {
          FilterCriteria: { Filters: [{ Pattern: JSON.stringify(JSON.parse(PATTERN), undefined, 2) }] },
        },
      },
      'ok',
      'new rows written in us-east-1',
    ],
    ['archive', {}, 'ok', 'there is none'],
    ['archive', { bucket: 'b' }, 'ok', 'bucket b'],
    [
      'archive',
      { bucket: 'b', s3: named('AccessDenied') },
      'unknown',
      'You lack permission for s3:ListBucket on b',
    ],
    ['archive', { bucket: 'b', s3: named('SlowDown') }, 'unknown', 'SlowDown: SlowDown'],
    ['waiting for archive', {}, 'ok', 'none'],
    [
      'waiting for archive',
      { bucket: 'b', dues: [dueBefore(6 * HOUR - MINUTE), 'edited', dueBefore(-HOUR)] },
      'ok',
      'none due for more than 6 h 0 min',
    ],
    [
      'waiting for archive',
      { dues: [dueBefore(23 * HOUR)] },
      'ok',
      'the archive is off; the sweeper is setting a TTL on the remaining rows, shard by shard',
    ],
    ['sweeps', { sweeps: [1, 2] }, 'ok', '3 in the last 30 minutes'],
    ['sweeps', { sweeps: [1, 1, 1], silence: 6 }, 'ok', '3 in the last 30 minutes'],
    ['sweeps', { sweeps: [1], silence: 59 }, 'ok', 'the last 59 min ago'],
    ['sweeps', { deployedAt: START - MINUTE }, 'unknown', 'None yet: the sweeper was deployed a moment ago'],
    [
      "rows' Regions",
      { table: { Replicas: [{ RegionName: 'eu-west-1' }] } },
      'ok',
      'us-east-1, or a replica of the table: the first 1 row of the index',
    ],
    [
      'index',
      { table: Object.assign(new Error('slow down'), { name: 'ThrottlingException' }) },
      'unknown',
      'ThrottlingException: slow down',
    ],
    [
      'index',
      {
        table: Object.assign(new Error('User: x is not authorized to perform: dynamodb:DescribeTable on y'), {
          name: 'AccessDeniedException',
        }),
      },
      'unknown',
      'You lack permission for dynamodb:DescribeTable',
    ],
  ])('%s: no problem', async (check, world, result, what) => {
    expect(await finding(check, world)).toMatchObject([{ check, result, what }])
  })
})

it('reports a notice that has no dead row, because it may be the last copy of its event', async () => {
  expect(JSON.stringify(await finding('dead letters', { notices: 1 }))).toMatch(
    /"problem".*outbox orphans list/,
  )
  expect(JSON.stringify(await finding('dead letters', { notices: 0 }))).toContain('"ok"')
})
