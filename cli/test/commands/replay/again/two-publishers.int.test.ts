import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { setUp } from './set-up.js'

/** A second outbox on the same bus, which the on-call role may operate too. */
function extend(outbox) {
  const stack = outbox.node.scope
  const billing = new TransactionalOutbox(stack, 'Billing', {
    source: 'billing',
    eventBus: outbox.eventBus,
    monitoring: false,
    verify: false,
  })
  billing.grantOnCall(stack.node.findChild('OnCall').role)
}

const { publish, during, replay, calls } = await setUp({ verify: false, extend }, [
  { name: 'Mail', effects: 'outside', props: { sources: ['shop', 'billing'] } },
])

it("runs each publisher's events with a command of its own, and both succeed", async () => {
  const range = await during(async () => {
    await publish(['ours'])
    await publish(['theirs'], { table: 'Shop/Billing/Table', source: 'billing' })
  })
  expect(await replay(`--to Mail --again ${range} --outbox Shop-Outbox`)).toMatchObject({
    code: 0,
    sent: 1,
    error: expect.stringMatching(/lacks 1 event.*[0-9a-f]{12}\. If another outbox has published them/),
  })
  expect(calls('Mail', 'ours', 'theirs')).toEqual([2, 1])
  const second = await replay(`--to Mail --again ${range} --outbox Billing`)
  expect(second, second.error).toMatchObject({
    code: 0,
    sent: 1,
    error: expect.not.stringContaining('lacks'),
  })
  expect(calls('Mail', 'ours', 'theirs')).toEqual([2, 2])
})
