// The payment, subscription and fan-out recipes with the `RateLimit` that their pages advise. The provider refuses every
// call above that rate. The rate is very low, so that a few events take over an hour.

import { Lambda } from '@aws-sdk/client-lambda'
import { SQS } from '@aws-sdk/client-sqs'
import { Duration } from 'aws-cdk-lib'
import { RateLimit } from 'serverless-outbox/cdk'
import { afterAll, describe, expect, it } from 'vitest'
import { exampleFunction } from '../../examples/orders/example-function.js'
import { addMailing } from '../../examples/recipes/fan-out/stack.js'
import { recipeFunction } from '../../examples/recipes/recipe-function.js'
import { addSubscriptions } from '../../examples/recipes/subscription/add-subscriptions.js'
import { setUpBadWeekend } from './bad-weekend.js'
import { addGuideStack, overrideConsumers, pageFunction } from './guide-stack.js'

const RATE = { events: 2, per: Duration.minutes(5) }
const HOUR = 3_600_000
/** An hour has 23 turns. */
const BACKLOG = 27
const SUBSCRIPTIONS = 'Shop/Subscriptions'

const WRITERS = `import { Outbox } from 'serverless-outbox'
import { startMailing, stopMailing } from '../../examples/recipes/fan-out/writers.js'
import { renew } from '../../examples/recipes/payment/writer.js'
import { subscribe } from '../../examples/recipes/subscription/writer.js'
const outbox = Outbox.fromEnvironment()
const writers = { renew, startMailing, stopMailing, subscribe: (input) => subscribe(outbox, input) }
export async function handler({ calls }) {
  for (const [name, ...args] of calls) await writers[name](...args)
}`

const weekend = await setUpBadWeekend((app, providerUrl) => {
  const { stack, outbox, table } = addGuideStack(app)
  overrideConsumers(outbox, {
    Payments: { rateLimit: new RateLimit(stack, 'PaymentProvider', RATE) },
    Newsletter: { rateLimit: new RateLimit(stack, 'MailProvider', RATE) },
  })
  const addLimited = (id: string, file: string, environment: Record<string, string>) =>
    exampleFunction(stack, id, { entry: `../recipes/${file}`, environment, timeout: Duration.minutes(15) })
  const writers = pageFunction(stack, 'Writers', WRITERS)
  outbox.grantReadWrite(writers)
  addSubscriptions(
    outbox,
    writers,
    recipeFunction(stack, 'Renewer', 'subscription/renewer.ts'),
    addLimited('Charger', 'payment/charger.ts', { PAYMENT_URL: providerUrl, PAYMENT_API_KEY: 'test' }),
  )
  addMailing(
    outbox,
    table,
    writers,
    recipeFunction(stack, 'Pager', 'fan-out/mailing.ts'),
    addLimited('Sender', 'fan-out/newsletter.ts', {
      EMAIL_URL: `${providerUrl}/mails`,
      EMAIL_API_KEY: 'test',
    }),
  )
})
const { cloud, provider } = weekend
const sqs = new SQS(cloud.clientConfig)
const lambda = new Lambda(cloud.clientConfig)
afterAll(() => {
  sqs.destroy()
  lambda.destroy()
})

const limitProvider = (kind: string) => provider.limit(kind, RATE.events, RATE.per.toMilliseconds())
const makeIds = (prefix: string, length: number): string[] =>
  Array.from({ length }, (_, index) => `${prefix}-${10 + index}`)

/** Each call is the name of a recipe's writer, and its arguments. */
async function callWriters(...calls: unknown[][]): Promise<void> {
  expect(await cloud.invoke('Shop/Writers', { calls })).toMatchObject({ kind: 'success' })
  await cloud.quiet()
}

async function countMessages(queue: string): Promise<number> {
  const QueueUrl = cloud.physicalId(`Shop/Outbox/${queue}`)
  const { Attributes = {} } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ['All'] })
  return (
    Number(Attributes.ApproximateNumberOfMessages) + Number(Attributes.ApproximateNumberOfMessagesNotVisible)
  )
}

async function enableMapping(handler: string, Enabled: boolean): Promise<void> {
  const { EventSourceMappings = [] } = await lambda.listEventSourceMappings({
    FunctionName: cloud.physicalId(handler),
  })
  for (const { UUID } of EventSourceMappings) await lambda.updateEventSourceMapping({ UUID, Enabled })
}

/** Waits for up to three hours until a consumer's queue is empty, and returns what is left. */
async function drain(consumer: string): Promise<{ waiting: number; dead: number }> {
  for (let step = 0; step < 18 && (await countMessages(`${consumer}/Queue`)) > 0; step++)
    await cloud.clock.skip('10m')
  return {
    waiting: await countMessages(`${consumer}/Queue`),
    dead: await countMessages(`${consumer}/DeadLetterQueue`),
  }
}

const DRAINED = { waiting: 0, dead: 0 }

describe('the payment and subscription recipes', () => {
  /** Saves a subscription, and returns the call that renews it. */
  async function prepareRenewal(id: string): Promise<unknown[]> {
    await weekend.put({ pk: `SUBSCRIPTION#${id}`, sk: 'SUBSCRIPTION', paidMonths: 0 }, SUBSCRIPTIONS)
    return ['renew', { subscriptionId: id, period: '2027-01', customerId: id, cents: 500 }]
  }

  async function expectPaidOnce(prefix: string, ids: string[]): Promise<void> {
    const charged = provider.effects('charges').map(({ customerId }) => String(customerId))
    expect(charged.filter((id) => id.startsWith(prefix)).sort()).toEqual(ids)
    const items = await weekend.items(`SUBSCRIPTION#${prefix}`, SUBSCRIPTIONS)
    expect(items.flatMap(({ paidMonths }) => paidMonths ?? [])).toEqual(ids.map(() => 1))
  }

  // Both recipes use the same charger, so they share one backlog.
  it('charge each customer of a long backlog once, and keep to the rate, without a search', async () => {
    const limit = limitProvider('charges')
    const ids = makeIds('backlog', BACKLOG)
    const subscribers = ids.filter((_, index) => index % 2 === 0)
    const calls: unknown[][] = []
    for (const id of ids)
      calls.push(
        subscribers.includes(id)
          ? ['subscribe', { id, customerId: id, cents: 900 }]
          : await prepareRenewal(id),
      )
    await callWriters(...calls)

    expect({ ...(await drain('Payments')), refused: limit.refused }).toEqual({ ...DRAINED, refused: 0 })
    await expectPaidOnce('backlog', ids)
    expect(limit.accepted.length, 'charges and searches').toBe(BACKLOG)
    const plans = (await weekend.items('SUBSCRIPTION#backlog', SUBSCRIPTIONS)).filter(
      ({ sk }) => sk === 'PLAN',
    )
    expect(plans).toMatchObject(subscribers.map((id) => ({ id, period: 1, declines: 0 })))
  })

  it('save a charge whose response was lost, although its retry waits five hours in its queue', async () => {
    const limit = limitProvider('charges')
    const lost = provider.fail('charges', { takesEffect: true })
    await callWriters(await prepareRenewal('late'))
    while (lost.hits === 0 && (await countMessages('Payments/Queue')) > 0) await cloud.clock.advance('10s')
    // A disabled mapping stands in for a long backlog, which would need over a hundred events.
    await enableMapping('Shop/Charger', false)
    await cloud.clock.skip('5h')
    lost.end()
    expect(await countMessages('Payments/Queue'), 'the event, and any duplicate').toBeGreaterThan(0)
    await enableMapping('Shop/Charger', true)

    expect({ ...(await drain('Payments')), refused: limit.refused }).toEqual({ ...DRAINED, refused: 0 })
    await expectPaidOnce('late', ['late'])
  })
})

describe('the fan-out recipe', () => {
  const mailsOf = (subject: string) => provider.effects('mails').filter((mail) => mail['subject'] === subject)
  const recipientsOf = (subject: string) =>
    mailsOf(subject)
      .map(({ to }) => to)
      .sort()

  async function addList(list: string, length: number): Promise<string[]> {
    const ids = makeIds(list, length)
    for (const id of ids)
      await weekend.put({ pk: `LIST#${list}`, sk: `MEMBER#${id}`, email: `${id}@example.com` })
    return ids.map((id) => `${id}@example.com`)
  }

  it('stops a mailing at once, takes no turns for its skipped events, and mails a correction for over an hour', async () => {
    const limit = limitProvider('mails')
    await addList('news', 10)
    await callWriters(['startMailing', 'news', '1', 'Agust', 'Hello'])
    await cloud.clock.skip('1m')
    await callWriters(['stopMailing', 'news', '1'])
    const sentBefore = recipientsOf('Agust')
    const addresses = await addList('news', BACKLOG)
    const stoppedAt = cloud.clock.now()
    await callWriters(['startMailing', 'news', '2', 'August', 'Hello'])

    expect({ ...(await drain('Newsletter')), refused: limit.refused }).toEqual({ ...DRAINED, refused: 0 })
    expect(recipientsOf('August')).toEqual(addresses)
    expect(sentBefore).not.toEqual([])
    expect(recipientsOf('Agust'), 'the mails that were waiting for a turn stay unsent').toEqual(sentBefore)
    const waits = mailsOf('August').map((mail) => provider.timeOf(mail).getTime() - stoppedAt)
    // Two events were already waiting for their turns. A turn for each skipped event would take 25 minutes.
    expect(Math.min(...waits)).toBeLessThan(HOUR / 4)
    expect(Math.max(...waits)).toBeGreaterThan(HOUR)
  })

  it('sends nothing to a member who leaves while their mail waits for its turn', async () => {
    const TableName = cloud.physicalId('Shop/Table')
    await addList('club', 2)
    await cloud.clock.skip('5m') // so that the first mail gets its turn at once
    await callWriters(['startMailing', 'club', '1', 'June', 'Hello'])
    await cloud.clock.skip('1m')
    for (const { pk, sk } of await weekend.items('LIST#club'))
      if (String(sk).startsWith('MEMBER#')) await weekend.db.delete({ TableName, Key: { pk, sk } })

    expect(await drain('Newsletter')).toEqual(DRAINED)
    expect(recipientsOf('June')).toHaveLength(1)
  })
})
