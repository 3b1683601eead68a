import { DisableRuleCommand, EnableRuleCommand } from '@aws-sdk/client-eventbridge'
import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { order, setUp } from '../verify/set-up.js'

const { cloud, events, cli, publish } = await setUp(
  { sweeper: { interval: Duration.hours(1) }, hasErasers: true },
  [
    { name: 'Stock', types: ['Placed'] },
    { name: 'Mail', types: ['Paid'], effects: 'repeatable' },
  ],
)

const failing = (id: string, minutes: number) =>
  order('Placed', id, 1, { failsUntil: cloud.clock.now() + minutes * 60_000 })

async function eraseWhileBusy(...words: string[]) {
  await publish(order('Placed', 'fine', 1), failing('other', 0.1))
  const { code, out, error } = await cli(['erase', ...words, '--yes', '--json'])
  expect(out, error).not.toBe('')
  const { places } = JSON.parse(out)
  return { code, erased: places.find(({ place }: { place: string }) => place === 'table').events }
}

it('fails each time while a busy queue may have an event, and erases the event once it cannot', async () => {
  // Like an event that the consumer has ignored, this one leaves no record.
  const [EventBusName, Name] = cloud.physicalId('Shop/Outbox/Stock/Rule').split('|')
  await events.send(new DisableRuleCommand({ EventBusName, Name }))
  await publish(order('Placed', 'unrecorded', 1))
  await events.send(new EnableRuleCommand({ EventBusName, Name }))
  for (let run = 0; run < 2; run += 1)
    expect(await eraseWhileBusy('Order/unrecorded', '--undelivered')).toEqual({ code: 1, erased: 0 })

  await cloud.clock.advance('10m')
  await publish(failing('retried', 60))
  await cloud.clock.advance('30m')
  expect(await eraseWhileBusy('Order/unrecorded')).toEqual({ code: 0, erased: 1 })
  expect(await eraseWhileBusy('Order/retried', '--undelivered')).toEqual({ code: 1, erased: 0 })
})

it('leaves the evidence of a queued event if the role may not read its consumer', async () => {
  await publish(failing('unread', 60))
  const words = ['erase', 'Order/unread', '--undelivered', '--yes']
  expect(await cli(words, { role: 'Shop/OutboxEraser' })).toMatchObject({
    code: 1,
    out: expect.stringContaining('consumer.grantErase'),
  })
  expect(await cli(words)).toMatchObject({
    code: 1,
    out: expect.stringContaining('may still reach the handler'),
  })
})

it("names the grant that shows the age of a busy queue's messages", async () => {
  await publish(order('Paid', 'old', 1))
  await cloud.clock.advance('45m')
  await publish(order('Paid', 'other', 1, { losesAnswerUntil: cloud.clock.now() + 600_000 }))
  expect(await cli(['erase', 'Order/old', '--undelivered', '--yes'], { role: 'Shop/Eraser' })).toMatchObject({
    code: 1,
    out: expect.stringMatching(/not reached .*you lack permission.*`outbox.grantOperate\(role\)`/),
  })
})
