// The subscription recipe with the payment recipe's real charger. Four customers subscribe on 31 January, and live
// through one year.

import { EventBridge } from '@aws-sdk/client-eventbridge'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { recipeFunction } from '../../examples/recipes/recipe-function.js'
import { addSubscriptions } from '../../examples/recipes/subscription/add-subscriptions.js'
import { setUpBadWeekend } from './bad-weekend.js'
import { addGuideStack, giveUpAfterMinutes, overrideConsumers, pageFunction } from './guide-stack.js'

const API = `import { Outbox } from 'serverless-outbox'
import * as writer from '../../examples/recipes/subscription/writer.js'
const outbox = Outbox.fromEnvironment()
export const handler = ({ name, input }) => writer[name](outbox, input)`

const weekend = await setUpBadWeekend((app, providerUrl) => {
  const { stack, outbox } = addGuideStack(app)
  const charger = recipeFunction(stack, 'Charger', 'payment/charger.ts')
  charger.addEnvironment('PAYMENT_URL', providerUrl).addEnvironment('PAYMENT_API_KEY', 'test')
  const renewer = recipeFunction(stack, 'Renewer', 'subscription/renewer.ts')
  overrideConsumers(outbox, { Payments: giveUpAfterMinutes(240) })
  addSubscriptions(outbox, pageFunction(stack, 'Api', API), renewer, charger)
})
const { cloud, provider } = weekend

/** The year of the next 31 January that is at least a day away. */
const YEAR = new Date(cloud.clock.now() - 29 * 86_400_000).getUTCFullYear() + 1
const FEBRUARY = new Date(Date.UTC(YEAR, 2, 0)).toISOString().slice(5, 10)
const CUSTOMERS = ['unanswered', 'recovers', 'declined', 'cancels']

const skipTo = (time: string, year = YEAR) =>
  cloud.clock.skip(Date.parse(`${year}-${time}Z`) - cloud.clock.now())
const failFor = (id: string, options: object) => provider.fail('charges', { only: `"${id}"`, ...options })
const chargesOf = (id: string) => provider.effects('charges').filter(({ customerId }) => customerId === id)
const publishedFor = (type: string, id: string) =>
  weekend.published(type).flatMap(({ metadata, data }) => (metadata.aggregateId === id ? data : []))

async function callApi(name: 'subscribe' | 'cancel', input: unknown): Promise<void> {
  expect(await cloud.invoke('Shop/Api', { name, input })).toMatchObject({ kind: 'success' })
  await cloud.quiet()
}

beforeAll(async () => {
  await skipTo('01-31T09:00')
  for (const id of [...CUSTOMERS, ...CUSTOMERS])
    await callApi('subscribe', { id, customerId: id, cents: 900 })

  // The provider makes one charge without answering, and is then down for three days, in which it forgets its keys.
  await skipTo('03-31T08:00')
  const lost = failFor('unanswered', { takesEffect: true })
  const outage = provider.fail('charges')
  await skipTo('03-31T09:10')
  await weekend.endAfter('1m', lost)
  await weekend.endAfter('3d', outage)
  await weekend.redrive('Payments')

  await skipTo('05-15T09:00')
  failFor('declined', { status: 402 })
  await weekend.endAfter('20d', failFor('recovers', { status: 402 }))

  await skipTo('07-31T08:59')
  await callApi('cancel', 'cancels')
  await skipTo('02-01T09:00', YEAR + 1)
})

const LATE_START = ['01-31', FEBRUARY, '04-03', '04-30']
const REST = ['06-30', '07-31', '08-31', '09-30', '10-31', '11-30', '12-31', '01-31']

it.each([
  [
    'a lost response is not charged again',
    'unanswered',
    ['01-31', FEBRUARY, '03-31', '04-30', '05-31', ...REST],
    [],
  ],
  ['a card that works at its third try keeps its day', 'recovers', [...LATE_START, '06-06', ...REST], []],
  ['a card that stays declined ends its subscription', 'declined', LATE_START, ['declined']],
  [
    'a cancellation a minute before a period stops it',
    'cancels',
    [...LATE_START, '05-31', '06-30'],
    ['cancelled'],
  ],
])('in a year with an outage of three days, %s', async (_, id, days, reasons) => {
  const charges = chargesOf(id)
  expect(charges.map((charge) => provider.timeOf(charge).toISOString().slice(5, 10))).toEqual(days)
  expect(charges.map(({ cents }) => cents)).toEqual(days.map(() => 900))
  expect(publishedFor('SubscriptionEnded', id)).toEqual(reasons.map((reason) => ({ reason })))

  const items = await weekend.items(`SUBSCRIPTION#${id}`, 'Shop/Subscriptions')
  expect(items.at(-1)).toMatchObject({ sk: 'SUBSCRIPTION', paidMonths: days.length })
  expect(items.flatMap(({ chargeId }) => chargeId ?? []).sort()).toEqual(charges.map(({ id }) => id).sort())
})

it('a card that stays declined is tried three times', () => {
  expect(publishedFor('RenewalSettled', 'declined')).toEqual([
    ...Array(4).fill({ outcome: 'paid' }),
    ...Array(3).fill({ outcome: 'declined' }),
  ])
})

it("if the year's events come again after the inboxes have forgotten them, only the next month is charged", async () => {
  const events = new EventBridge(cloud.clientConfig)
  onTestFinished(() => events.destroy())
  const before = CUSTOMERS.map((id) => chargesOf(id).length)
  const EventBusName = cloud.physicalId('Shop/Outbox/EventBus')
  for (const DetailType of ['RenewalTimerFired', 'RenewalDue', 'RenewalSettled']) {
    const Entries = weekend
      .published(DetailType)
      .map((detail) => ({ EventBusName, Source: 'shop.orders', DetailType, Detail: JSON.stringify(detail) }))
    while (Entries.length > 0)
      expect(await events.putEvents({ Entries: Entries.splice(0, 10) })).toMatchObject({
        FailedEntryCount: 0,
      })
    await cloud.quiet()
  }
  await skipTo('03-10T09:00', YEAR + 1)
  expect(CUSTOMERS.map((id, index) => chargesOf(id).length - (before[index] ?? 0))).toEqual([1, 1, 0, 0])
  expect(weekend.published('SubscriptionEnded')).toHaveLength(2)
})
