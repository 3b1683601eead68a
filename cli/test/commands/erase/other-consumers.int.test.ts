// A dead letter outlives its row. If the row had a source that the outbox does not list, nothing leads to its consumer.

import { ReceiveMessageCommand, SendMessageCommand } from '@aws-sdk/client-sqs'
import { NestedStack, Stack } from 'aws-cdk-lib'
import { Outbox, type OutboxEvent } from 'serverless-outbox'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { describe, expect, it } from 'vitest'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { thingHappened } from '../../../../test/support/events.js'
import { addFunction, defineRepeatable, signIn } from '../set-up.js'
import { skipWaits } from '../skip-waits.js'
import { useShortPolls } from './short-polls.js'

useShortPolls()

const createEvent = (aggregateId: string) => thingHappened.create({ aggregateId, data: { text: 'x' } })
const including = (fields: object) => expect.arrayContaining([expect.objectContaining(fields)])

describe.each(['classic', 'custom'])('on a %s bus', async (kind) => {
  const { cloud, documents, queues, tableName, outboxName } = await setUpCliCloud(
    { monitoring: false, ...(kind === 'custom' && { customEventBus: true }) },
    (shop, outbox) => {
      const { customEventBus } = outbox
      const bus = customEventBus ? { customEventBus } : { eventBus: outbox.eventBus }
      const addConsumer = (stack: Stack, name: string, source: string) =>
        new OutboxConsumer(stack, name, defineRepeatable(name), {
          monitoring: {},
          ...bus,
          source,
          handler: addFunction(stack, `HandlerOf${name}`),
        })
      new TransactionalOutbox(shop, 'Billing', { ...bus, source: 'billing', monitoring: false })
      addConsumer(shop, 'BillingMail', 'mail')
      addConsumer(shop, 'Payments', 'payments')
      addConsumer(shop, 'Uploads', 'aws.s3')
      addConsumer(new NestedStack(shop, 'Inner'), 'Labels', 'labels')
      const shipping = new Stack(shop.node.root, 'Shipping')
      addConsumer(shipping, 'Parcels', 'parcels')
      addConsumer(shipping, 'Returns', 'returns')
      const eraser = addFunction(shop, 'Eraser')
      outbox.grantErase(eraser)
      outbox.grantOperate(eraser)
    },
  )

  async function publish(event: OutboxEvent, source: string): Promise<void> {
    await new Outbox({ tableName, source, client: documents, clock: cloud.clock }).transact((tx) =>
      tx.publish(event),
    )
    await cloud.clock.advance('61s')
  }

  async function addDeadLetter(consumer: string, body: object): Promise<string> {
    const QueueUrl = cloud.physicalId(`${consumer}/DeadLetterQueue`)
    await queues.send(new SendMessageCommand({ QueueUrl, MessageBody: JSON.stringify(body) }))
    await cloud.clock.advance('61s')
    return QueueUrl
  }

  async function run(words: string, role?: string) {
    await signIn(cloud, role)
    skipWaits(() => cloud.clock.now())
    const place = `--stack Shop --outbox ${outboxName} --endpoint-url ${cloud.endpoint} --region ${cloud.region}`
    const { code, out } = await runCli(`${words} ${place}`.split(' '))
    return { code, ...(words.includes('--json') ? JSON.parse(out) : { out }) }
  }

  /** Runs the command in the text that starts with these words, as it is printed. */
  async function paste(text: string, start: string): Promise<string> {
    const [, words = ''] = new RegExp(`outbox (${start}[^\`\\n]*)`).exec(text) ?? []
    return (await runCli(words.split(' '))).out
  }

  it('leads to a dead letter in another stack, whose row an earlier run has erased', async () => {
    const event = createEvent('late')
    await publish(event, 'parcels')
    const first = await run('erase Thing/late --yes --json')
    expect(first).toMatchObject({ code: 0, nothingFound: false })
    expect(first.otherConsumers).not.toEqual(including({ name: 'Parcels' }))

    await addDeadLetter('Shipping/Parcels', eventBridgeEvent(event, { source: 'parcels' }))
    const { code, out } = await run('erase Thing/late --yes')
    expect([code, out.trim().split('\n').at(-1)]).toEqual([0, expect.stringContaining('Parcels')])
    expect(await paste(out, 'list')).toContain(event.eventId)
    expect(await run('history Thing/late --json')).toMatchObject({
      complete: true,
      hints: expect.arrayContaining([expect.stringContaining('Parcels')]),
    })
  })

  it.each([
    ['Shipping', 'Returns', 'returns'],
    ['Shop', 'Payments', 'payments'],
  ])(
    "counts another service's dead letters in %s without hiding them from it",
    async (stack, name, source) => {
      const QueueUrl = await addDeadLetter(
        `${stack}/${name}`,
        eventBridgeEvent(createEvent('theirs'), { source }),
      )
      expect(await run('erase Thing/theirs --yes --undelivered --json')).toMatchObject({
        code: 0,
        notChecked: [],
        otherConsumers: including({ name, stack, sources: [source], dead: 1, undelivered: 0 }),
      })
      const { Messages } = await queues.send(
        new ReceiveMessageCommand({ QueueUrl, MessageSystemAttributeNames: ['ApproximateReceiveCount'] }),
      )
      expect(Messages).toMatchObject([{ Attributes: { ApproximateReceiveCount: '1' } }])
    },
  )

  it("names a consumer whose ID starts with another outbox's", async () => {
    await addDeadLetter('Shop/BillingMail', eventBridgeEvent(createEvent('mail'), { source: 'mail' }))
    expect(await run('erase Thing/mail --yes --json')).toMatchObject({
      otherConsumers: including({ name: 'BillingMail', dead: 1 }),
    })
  })

  it('names a consumer whose queue still has an event without a row', async () => {
    expect(await run('pause --consumer Labels --consumer-stack Shop --yes')).toMatchObject({ code: 0 })
    const MessageBody = JSON.stringify(eventBridgeEvent(createEvent('queued'), { source: 'labels' }))
    const QueueUrl = cloud.physicalId('Shop/Inner/Labels/Queue')
    await queues.send(new SendMessageCommand({ QueueUrl, MessageBody }))
    await cloud.clock.advance('61s')
    const { out } = await run('erase Thing/queued --yes')
    expect(out).toMatch(/^Labels .* labels +1 waiting, 0 dead/m)
    expect(out.trim().split('\n').at(-1)).toContain('Labels')
    await run('resume --consumer Labels --consumer-stack Shop --yes')
  })

  it("prints the command that shows a dead letter which may be another service's", async () => {
    const event = createEvent('label')
    await addDeadLetter('Shop/Inner/Labels', eventBridgeEvent(event, { source: 'labels' }))
    await publish(createEvent('label'), 'labels')
    const { out } = await run('erase Thing/label --yes --undelivered')
    expect(out).toContain('only if this outbox sent it')
    expect(out.trim().split('\n').at(-1)).toContain('Labels')
    expect(await paste(out, 'show')).toContain(event.eventId)
  })

  it('names a consumer in a nested stack that the role may not list, and the grant for that stack', async () => {
    const {
      places,
      otherConsumers = [],
      notChecked,
    } = await run('erase Thing/label --dry-run --json', 'Shop/Eraser')
    // An unreadable subscriber may take any source, so it is one of the places.
    if (kind === 'custom') expect(JSON.stringify(places)).toMatch(/Labels.*allow only that action/)
    else
      expect(otherConsumers).toEqual(
        including({ name: 'Labels', error: expect.stringContaining('grantOperate') }),
      )
    expect(notChecked).toEqual([
      { place: expect.stringContaining('Inner'), why: expect.stringContaining('consumer.grantErase') },
    ])
  })

  it("only counts another service's plain dead letter, and leaves out a consumer of AWS's events", async () => {
    await addDeadLetter('Shop/Payments', { source: 'payments', 'detail-type': 'Paid', detail: {} })
    await addDeadLetter('Shop/Uploads', { source: 'aws.s3', 'detail-type': 'Object Created', detail: {} })
    const { notChecked, otherConsumers } = await run('erase Thing/any --yes --json')
    expect(notChecked).toEqual([])
    expect(otherConsumers.map(({ name }: { name: string }) => name)).toEqual([
      'BillingMail',
      'Labels',
      'Parcels',
      'Payments',
      'Returns',
    ])
  })
})
