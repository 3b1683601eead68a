import { App, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { Role } from 'aws-cdk-lib/aws-iam'
import { defineConsumer } from 'serverless-outbox'
import { expect, it } from 'vitest'
import { TransactionalOutbox } from '../../../lib/cdk/index.js'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { orderPaid } from '../../support/events.js'

function eraserTemplate(hasInbox: boolean): object {
  const app = new App()
  const shop = new Stack(app, 'Shop')
  const outbox = new TransactionalOutbox(shop, 'Outbox', { monitoring: false })
  const handler = handlerFunction(shop)
  const mail = hasInbox
    ? outbox.addConsumer(defineConsumer('Mail', { events: [orderPaid], effects: 'transaction' }), {
        handler,
        inbox: { table: outbox.table },
      })
    : outbox.addConsumer(defineConsumer('Mail', { events: [orderPaid], effects: 'repeatable' }), { handler })
  const operations = new Stack(app, 'Operations')
  mail.grantErase(Role.fromRoleName(operations, 'Eraser', 'eraser'))
  return Template.fromStack(operations).toJSON()
}

it("a consumer's inbox neither lengthens an eraser's policy nor needs an export", () => {
  expect(eraserTemplate(true)).toEqual(eraserTemplate(false))
})
