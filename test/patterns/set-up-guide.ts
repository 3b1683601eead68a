// Builds one stack from the blocks of the guide and the reminder, and from two recipes. All use the outbox's table.

import { Duration } from 'aws-cdk-lib'
import { type ConsumerDefinition, defineConsumer } from 'serverless-outbox'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { addCourierBooking } from '../../examples/recipes/compensation/stack.js'
import { recipeFunction } from '../../examples/recipes/recipe-function.js'
import { addStock } from '../../examples/recipes/undo/stack.js'
import {
  invoiceIssued,
  orderCancelled,
  orderPaid,
  orderPlaced,
  reminderDue,
} from '../docs/guide-shop-events.js'
import { runSample, sampleWith } from '../docs/stack-samples.js'
import { type BadWeekend, setUpBadWeekend } from './bad-weekend.js'
import {
  addGuideStack,
  GUIDE_SERVICE,
  giveUpAfterMinutes,
  overrideConsumers,
  pageFunction,
} from './guide-stack.js'

export const SCHEDULED = 'docs/scheduled-events.md'
const CONSUME = 'docs/guide/03-consume.md'
const ORDER = 'docs/guide/05-order.md'

const EVENTS = { invoiceIssued, orderCancelled, orderPaid, orderPlaced, reminderDue }

/** The names that each page gives to a consumer's definition, its handler and its function. */
const CONSUMERS = [
  [CONSUME, 'mail', 'mailHandler', 'mailFunction'],
  [CONSUME, 'labels', 'labelHandler', 'labelFunction'],
  [CONSUME, 'billing', 'billingHandler', 'billingFunction'],
  [ORDER, 'orderList', 'handler', 'listFunction'],
  [SCHEDULED, 'reminders', 'reminderHandler', 'reminderFunction'],
] as const

/** A function's path is its consumer's name, as in `Shop/Mail`. */
export function setUpGuide(): Promise<BadWeekend> {
  return setUpBadWeekend(
    (app, providerUrl) => {
      const { stack, outbox } = addGuideStack(app)
      addCourierBooking(outbox, providerUrl)
      overrideConsumers(outbox, { Stock: giveUpAfterMinutes(240) })
      addStock(outbox, recipeFunction(stack, 'Stock', 'undo/stock.ts'))
      for (const [page, name, exported, functionName] of CONSUMERS) {
        const code = sampleWith(page, `const ${name} = defineConsumer`)
        const [call] = /defineConsumer\([^)]*\)/.exec(code) ?? []
        const definition = runSample<ConsumerDefinition>(stack, `return ${call}`, {
          defineConsumer,
          ...EVENTS,
        })
        runSample(stack, sampleWith(page, `addConsumer(${name},`), {
          outbox: withShorterRetries(outbox),
          [name]: definition,
          [functionName]: pageFunction(stack, definition.name, assumedCode(providerUrl) + code, exported),
        })
      }
    },
    { ...GUIDE_SERVICE, table: 'Shop/Outbox/Table' },
  )
}

/** Unless a page sets `retry`, an event becomes a dead letter after four hours. That saves most of a day's tries. */
function withShorterRetries(outbox: TransactionalOutbox): object {
  return {
    addConsumer: (definition: ConsumerDefinition, props: { readonly handler: never }) =>
      outbox.addConsumer(definition, { retry: { giveUpAfter: Duration.hours(4) }, ...props }),
    table: outbox.table,
    grantReadWrite: outbox.grantReadWrite.bind(outbox),
  }
}

function assumedCode(providerUrl: string): string {
  return `
    import { createConsumer, defineConsumer, deliveryOf, Outbox } from 'serverless-outbox'
    import { ${Object.keys(EVENTS)} } from '../docs/guide-shop-events.js'

    async function sendReceipt(reference, { idempotencyKey }) {
      const headers = { 'Idempotency-Key': idempotencyKey }
      const response = await fetch('${providerUrl}/mails', { method: 'POST', headers, body: JSON.stringify({ reference }) })
      await response.text()
      if (!response.ok) throw new Error('The provider responded with ' + response.status)
    }

    async function callLabels(query, init) {
      const response = await fetch('${providerUrl}/labels' + query, init)
      if (!response.ok) throw new Error('The provider responded with ' + response.status)
      return [await response.json()].flat().map(({ id }) => ({ trackingCode: id }))[0]
    }
    const findLabel = (reference) => callLabels('?reference=' + reference)
    const buyLabel = (reference) =>
      callLabels('', { method: 'POST', headers: { 'Idempotency-Key': 'label-' + reference }, body: JSON.stringify({ reference }) })
  `
}
