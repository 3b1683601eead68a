import { AwsError } from 'serverless-outbox/local'
import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { readRows } from '../../support/cloud/rows.js'
import { thingHappened } from '../../support/events.js'
import { untilAllPublished } from '../set-up.js'

// PutEvents to a bus that does not exist answers success and drops the events:
// https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-putevents.html
it('sends nothing while the bus is missing, and everything once it is there', async () => {
  const setup = await setUpOutboxCloud()
  const { cloud, outbox, ledger } = setup
  let misses = 0
  cloud.intercept(async (call, next) => {
    if (call.operation !== 'DescribeEventBus' || misses >= 2) return next()
    misses += 1
    expect(cloud.calls().filter(({ operation }) => operation === 'PutEvents')).toEqual([])
    throw new AwsError('ResourceNotFoundException', 'Event bus does not exist.')
  })
  const event = thingHappened.create({ aggregateId: '1', data: { text: 'patience' } })
  await outbox.transact((tx) => tx.publish(event))
  ledger.acknowledge(event.eventId)
  await ledger.complete()
  await untilAllPublished(setup)

  expect(misses).toBe(2)
  const [row] = await readRows(setup)
  // Nobody's fault: no attempt was charged to the event.
  expect(row).not.toHaveProperty('obAttempts')
  expect(ledger.balance()).toMatchObject({ lost: [], phantom: [], duplicates: 0 })
})
