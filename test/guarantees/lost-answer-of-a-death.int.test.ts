import { TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { ConnectionReset } from 'serverless-outbox/local'
import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { readRows, untilSettled } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'

it('a notice is sent or counted as owed when the response to marking the row DEAD is lost', async () => {
  const setup = await setUpOutboxCloud()
  const { cloud, outbox, documents, relay } = setup
  let lostResponses = 0
  cloud.intercept(async (call, next) => {
    if (call.operation !== 'BatchExecuteStatement' || lostResponses > 0) return next()
    lostResponses += 1
    await next()
    throw new ConnectionReset()
  })
  const event = thingHappened.create({ aggregateId: '1', data: { text: 'x' } })
  const items = await outbox.batch().add(event).items()
  Object.assign(items[0]?.Put.Item ?? {}, { obDetail: 'no JSON' })
  await documents.send(new TransactWriteCommand({ TransactItems: items }))
  await untilSettled(cloud, async () => (await readRows(setup)).every(({ obStatus }) => obStatus === 'DEAD'))
  // When the shard's next event arrives, the relay has finished with the dead one.
  const next = thingHappened.create({ aggregateId: '1', data: { text: 'next' } })
  await outbox.transact((tx) => tx.publish(next))
  await cloud.waitForEvent(({ detailText }) => detailText.includes(next.eventId))
  const noticeSent = cloud
    .calls()
    .some(({ operation, caller }) => operation === 'SendMessage' && caller.kind === 'function')
  const countedAsOwed = cloud.logLines(relay).some((line) => line.includes('NoticesOwed'))
  expect(noticeSent || countedAsOwed).toBe(true)
})
