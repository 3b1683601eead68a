import { DescribeTableCommand, DynamoDBClient, UpdateTableCommand } from '@aws-sdk/client-dynamodb'
import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { MINUTE, SECOND } from '../set-up.js'
import { addToRoles, RelayMapping } from './admin-changes.js'
import { arrivalDelay, expectSettled } from './expectations.js'
import { CALM, setUpOutage } from './set-up.js'

const INTERVAL = 5 * MINUTE
const RECORD_AGE = 10 * MINUTE
const GRACE = RECORD_AGE + 15 * MINUTE

// Writes have no stream record while the stream is off. The mapping is still enabled, so the sweeper waits for the
// whole grace period. No two workers hold the same event, so there are no duplicates.
it('the sweeper delivers events written while the stream was off, and a new mapping delivers the later ones', async () => {
  const setup = await setUpOutage({
    props: () => ({
      relay: { maxRecordAge: Duration.millis(RECORD_AGE) },
      sweeper: { interval: Duration.millis(INTERVAL) },
    }),
    local: { streams: { shards: 2 } },
  })
  const { cloud, tableName: TableName, writer, watch, relay, sweeper } = setup
  const mapping = new RelayMapping(setup)
  const dynamodb = new DynamoDBClient(cloud.clientConfig)
  const switchStream = async (StreamEnabled: boolean): Promise<string> => {
    const StreamSpecification = StreamEnabled
      ? { StreamEnabled, StreamViewType: 'NEW_IMAGE' as const }
      : { StreamEnabled }
    await dynamodb.send(new UpdateTableCommand({ TableName, StreamSpecification }))
    const { Table: table } = await dynamodb.send(new DescribeTableCommand({ TableName }))
    return table?.LatestStreamArn ?? ''
  }
  await writer.keepWriting(CALM, MINUTE)

  const oldStream = await switchStream(false)
  const before = writer.written.length
  await writer.keepWriting(CALM, 2 * MINUTE)
  const unrecorded = writer.written.slice(before).map(({ eventId }) => eventId)
  await cloud.clock.advance(GRACE + INTERVAL)
  for (const eventId of unrecorded) {
    expect(watch.sentBy(sweeper)).toContain(eventId)
    expect(arrivalDelay(setup, eventId)).toBeLessThan(GRACE + INTERVAL + 30 * SECOND)
  }

  const EventSourceArn = await switchStream(true)
  expect(EventSourceArn).not.toBe(oldStream)
  // These are written before the new mapping exists. It finds them because it starts at TRIM_HORIZON.
  await writer.keepWriting(CALM, MINUTE)
  await mapping.delete()
  // A deployment would also let the relay read the new stream.
  addToRoles(setup, { Effect: 'Allow', Action: 'dynamodb:*', Resource: EventSourceArn })
  await mapping.create({ EventSourceArn })
  await mapping.updateSweeper()
  await writer.keepWriting(CALM, MINUTE)
  await expectSettled(setup)
  const recorded = writer.written.map(({ eventId }) => eventId).filter((id) => !unrecorded.includes(id))
  expect([...watch.sentBy(relay)].sort()).toEqual(recorded.sort())
  dynamodb.destroy()
})
