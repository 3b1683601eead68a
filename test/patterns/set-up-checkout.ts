import { type App, Duration, Stack } from 'aws-cdk-lib'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer } from 'serverless-outbox'
import { RateLimit } from 'serverless-outbox/cdk'
import { stockReserved } from '../../examples/recipes/checkout/events.js'
import { addCheckoutStacks } from '../../examples/recipes/checkout/services.js'
import { recipeFunction } from '../../examples/recipes/recipe-function.js'
import { addWarehouse } from '../../examples/recipes/several-items/add-warehouse.js'
import { ENVIRONMENT } from '../../lib/environment.js'
import { books, orderPaid, orderPlaced } from '../docs/guide-shop-events.js'
import { newsletter, passwordReset } from '../docs/mail-consumers.js'
import { runSample, sampleWith } from '../docs/stack-samples.js'
import { type BadWeekend, setUpBadWeekend } from './bad-weekend.js'
import { addGuideStack, pageFunction } from './guide-stack.js'

const CONSUMERS = 'docs/consumers.md'
const ORDERING = 'docs/ordering.md'
const RATE_LIMITS = 'docs/rate-limits.md'

/** The checkout app, and the guide's stack with the samples of the pages on consumers, another system, rate limits and several items. */
export function setUpCheckout(): Promise<BadWeekend> {
  return setUpBadWeekend((app, providerUrl) => {
    addLoopingCheckout(app)
    addSamples(app, providerUrl)
    giveUpAfter(app, 'CheckoutStock', 'Reservations', Duration.minutes(40))
    giveUpAfter(app, 'Shop', 'Crm', Duration.hours(4))
  })
}

/** With the default of a day, each dead letter would take over a hundred invocations. */
function giveUpAfter(app: App, stack: string, id: string, time: Duration): void {
  const handler = app.node.findChild(stack).node.findChild(id) as LambdaFunction
  handler.addEnvironment(ENVIRONMENT.retryGiveUpSeconds, String(time.toSeconds()))
}

/** Adds a bug: the order `loop` is placed again after each reservation. A round takes ten seconds, which is slow. */
function addLoopingCheckout(app: App): void {
  const outbox = addCheckoutStacks(app)
  const handler = pageFunction(
    Stack.of(outbox),
    'Echo',
    `import { setTimeout } from 'node:timers/promises'
    import { createConsumer, defineConsumer, Outbox } from 'serverless-outbox'
    import { orderPlaced, stockReserved } from '../../examples/recipes/checkout/events.js'
    async function StockReserved({ aggregateId }, tx) {
      if (aggregateId !== 'loop') return
      await setTimeout(10_000)
      tx.publish(orderPlaced.create({ aggregateId, data: { sku: 'loop' } }))
    }
    const echo = defineConsumer('Echo', { events: [stockReserved], effects: 'transaction' })
    export const handler = createConsumer(echo, { StockReserved }, { outbox: Outbox.fromEnvironment() })`,
  )
  outbox.addConsumer(defineConsumer('Echo', { events: [stockReserved], effects: 'transaction' }), { handler })
  outbox.grantWrite(handler)
}

function addSamples(app: App, providerUrl: string): void {
  const { stack, outbox, table } = addGuideStack(app)
  addWarehouse(outbox, recipeFunction(stack, 'Warehouse', 'several-items/reserve.ts'), table)

  const takenForGranted = `
    import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
    import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
    import { createConsumer, defineConsumer } from 'serverless-outbox'
    import { books, orderPaid, orderPlaced } from '../docs/guide-shop-events.js'
    async function post(kind, body, headers) {
      console.log('Called the provider at ' + Date.now())
      const response = await fetch('${providerUrl}/' + kind, { method: 'POST', headers, body: JSON.stringify(body) })
      await response.text()
      if (!response.ok) throw new Error('The provider answered ' + response.status)
    }
    const setStatusInCrm = (orderId, status) => post('statuses', { orderId, status })
  `
  const functionOf = (id: string, page: string, exported: string): unknown =>
    pageFunction(stack, id, takenForGranted + sampleWith(page, exported), exported)

  runSample(stack, sampleWith(ORDERING, 'crmFunction'), {
    outbox,
    crm: defineConsumer('Crm', { events: [orderPlaced, orderPaid], effects: 'outside' }),
    crmFunction: functionOf('Crm', ORDERING, 'crmHandler'),
  })
  const mailer = (id: string, definition: string): unknown =>
    pageFunction(
      stack,
      id,
      `${takenForGranted}
      import { ${definition} as definition } from '../docs/mail-consumers.js'
      const send = ({ aggregateId, eventId }) => post('mails', { to: aggregateId }, { 'Idempotency-Key': eventId })
      export const handler = createConsumer(definition, { [definition.events[0].type]: send })`,
    )
  runSample(stack, sampleWith(RATE_LIMITS, 'new RateLimit'), {
    RateLimit,
    outbox,
    newsletter,
    passwordReset,
    newsletterFunction: mailer('Newsletter', 'newsletter'),
    resetFunction: mailer('PasswordReset', 'passwordReset'),
  })
  runSample(stack, sampleWith(CONSUMERS, 'booksFunction'), {
    outbox,
    books,
    bookings: table,
    booksFunction: functionOf('Books', CONSUMERS, 'booksHandler'),
  })
}
