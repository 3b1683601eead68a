import { type DynamoDBDocumentClient, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createConsumer, defineConsumer, type EventWithoutOrder } from '../../../lib/index.js'
import { CONSUMER_METRIC } from '../../../lib/telemetry/names.js'
import { eventBridgeEvent, sqsEvent } from '../../../lib/testing/index.js'
import { LAYOUTS, type Layout, useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { orderPaid, payment } from '../../support/events.js'
import { FakeClock } from '../../support/fake-clock.js'
import { capturedOutput } from '../../support/output.js'
import { failures, stubInboxVariables } from '../set-up.js'

const output = capturedOutput()
const engine = useDynamoDbEngine()
const nothingFailed = failures()
const failed = failures(0)
const mailer = defineConsumer('mailer', { events: [orderPaid], effects: 'outside' })
const START = 4_000_000_000_000
const MINUTE = 60_000
const context = { getRemainingTimeInMillis: () => MINUTE }

/** Creates a consumer that sends mails, with a new table for its inbox. `act` runs before each mail. */
async function setUp(
  act: (event: EventWithoutOrder) => unknown = () => undefined,
  layout: Layout = LAYOUTS['default keys'],
) {
  const { client: documents, tableName, keys, ttlAttribute } = await engine.table(layout)
  const sent: string[] = []
  const onError = vi.fn()
  stubInboxVariables({ tableName, keys, ttlAttribute })
  vi.stubEnv('OUTBOX_INBOX_TTL_SECONDS', '100')
  const OrderPaid = async (event: EventWithoutOrder) => {
    await act(event)
    sent.push(event.eventId)
  }
  const clock = new FakeClock(START)
  const handler = createConsumer(
    mailer,
    { OrderPaid },
    { onError, clock, client: documents, logErrorMessages: false },
  )
  const stored = async () => (await documents.send(new ScanCommand({ TableName: tableName }))).Items
  return { handler, onError, sent, stored, documents, clock }
}

describe.each(Object.entries(LAYOUTS))('in a table with %s', (_, layout) => {
  it('an outside effect happens once, however often the event is delivered', async () => {
    const { handler, sent } = await setUp(undefined, layout)
    const [one, two] = [payment('a'), payment('b')]
    for (let times = 0; times < 20; times += 1)
      expect(await handler(sqsEvent([one, two].map((event) => eventBridgeEvent(event))), context)).toEqual(
        nothingFailed,
      )
    expect(sent.toSorted()).toEqual([one.eventId, two.eventId].toSorted())
  })
})

it('an effect that fails is tried again at the next delivery', async () => {
  let isDown = true
  const { handler, sent } = await setUp(() => {
    if (isDown) throw new Error('SECRET: no mail')
  })
  const batch = sqsEvent([eventBridgeEvent(payment('a'))])
  expect(await handler(batch, context)).toEqual(failed)
  isDown = false
  expect(await handler(batch, context)).toEqual(nothingFailed)
  expect(sent).toHaveLength(1)
  expect(output()).not.toContain('SECRET')
})

it('a thrown string reaches `onError` unchanged, and is logged as UnknownError', async () => {
  const { handler, onError } = await setUp(() => Promise.reject('SECRET'))
  expect(await handler(sqsEvent([eventBridgeEvent(payment('a'))]), context)).toEqual(failed)
  expect(onError).toHaveBeenCalledWith('SECRET', expect.anything())
  expect(output()).toContain('"errorCode":"UnknownError"')
  expect(output()).not.toContain('SECRET')
})

it("if two workers get an event at the same time, one runs the effect and the other's retry skips it", async () => {
  const second: { handler?: Promise<unknown> } = {}
  const { handler, sent } = await setUp(async () => {
    second.handler ??= handler(batch, context)
    await second.handler
  })
  const batch = sqsEvent([eventBridgeEvent(payment('a'))])
  expect(await handler(batch, context)).toEqual(nothingFailed)
  expect(await second.handler).toEqual(failed)
  expect(await handler(batch, context)).toEqual(nothingFailed)
  expect(sent).toHaveLength(1)
})

it('a duplicate that is in progress elsewhere comes again, and is not logged as a failure', async () => {
  const event = eventBridgeEvent(payment('a'))
  let duplicates: unknown
  const { handler } = await setUp(async () => {
    duplicates = await Promise.allSettled([handler(sqsEvent([event]), context), handler(event, context)])
  })
  await handler(event, context)
  expect(duplicates).toMatchObject([{ value: failed }, { status: 'rejected' }])
  expect(output()).toContain('in progress elsewhere')
  expect(output()).not.toMatch(/"ERROR"|"failed"/)
})

it('a duplicate that is in progress elsewhere reaches `onError` and the metric of failed messages', async () => {
  const event = eventBridgeEvent(payment('a'))
  const { handler, onError } = await setUp(() => handler(sqsEvent([event]), context))
  await handler(event, context)
  expect(onError.mock.calls).toMatchObject([
    [{ name: 'IdempotencyAlreadyInProgressError' }, { aggregateId: 'a' }],
  ])
  expect(output()).toContain(`"${CONSUMER_METRIC.failed}":1`)
})

it("a handler's own error about something in progress is logged as a failure", async () => {
  const own = Object.assign(new Error(), { name: 'IdempotencyAlreadyInProgressError' })
  const { handler } = await setUp(() => Promise.reject(own))
  expect(await handler(sqsEvent([eventBridgeEvent(payment('a'))]), context)).toEqual(failed)
  expect(output()).toContain('"outcome":"failed"')
})

it("after a worker crashes in the effect, the event is retried only when that worker's time is up", async () => {
  let isInEffect: () => void = () => undefined
  const inEffect = new Promise<void>((resolve) => {
    isInEffect = resolve
  })
  let crashes = true
  let unblock: (value?: unknown) => void = () => undefined
  const { handler, sent, clock } = await setUp(() => {
    isInEffect()
    return crashes ? new Promise((resolve) => (unblock = resolve)) : undefined
  })
  const batch = sqsEvent([eventBridgeEvent(payment('a'))])
  // This call hangs in the effect, so its in-progress record stays.
  const crashed = handler(batch, context)
  await inEffect
  crashes = false
  expect(await handler(batch, context)).toEqual(failed)
  expect(sent).toEqual([])
  clock.advance(MINUTE + 1)
  expect(await handler(batch, context)).toEqual(nothingFailed)
  expect(sent).toHaveLength(1)
  // Otherwise the call would time out a minute later, and log that during another file's test.
  unblock()
  await crashed
})

it("the effect runs again after the record's TTL", async () => {
  const { handler, sent, clock } = await setUp()
  const batch = sqsEvent([eventBridgeEvent(payment('a'))])
  await handler(batch, context)
  clock.advance(99_000)
  await handler(batch, context)
  expect(sent).toHaveLength(1)
  clock.advance(3_000)
  await handler(batch, context)
  expect(sent).toHaveLength(2)
})

it('the record has a token and its start while the effect is in progress, and then its type and time', async () => {
  let during: unknown
  const { handler, stored, clock } = await setUp(async () => {
    during = await stored()
    clock.advance(7_000)
  })
  const event = payment('a')
  await handler(sqsEvent([eventBridgeEvent(event)]), context)
  const record = {
    pk: `INBOX#mailer#outside#${event.eventId}`,
    sk: 'INBOX',
    obInProgressUntil: 4_000_000_060_000,
  }
  expect(during).toEqual([
    {
      ...record,
      obInboxStatus: 'INPROGRESS',
      obInProgressToken: expect.any(String),
      obFirstTriedAt: START,
      expiresAt: 4_000_000_100,
    },
  ])
  expect(await stored()).toEqual([
    {
      ...record,
      obInboxStatus: 'COMPLETED',
      obEventType: 'OrderPaid',
      obHandledAt: new Date(START + 7_000).toISOString(),
      expiresAt: 4_000_000_107,
    },
  ])
})

it('a failed try leaves its record, with an expired lock and the time of the first try', async () => {
  const { handler, stored, clock } = await setUp(() => Promise.reject(new Error('Down')))
  const event = payment('a')
  for (const seconds of [0, 7]) {
    clock.advance(seconds * 1000)
    await handler(sqsEvent([eventBridgeEvent(event)]), context)
  }
  expect(await stored()).toEqual([
    {
      pk: `INBOX#mailer#outside#${event.eventId}`,
      sk: 'INBOX',
      obInboxStatus: 'INPROGRESS',
      obInProgressUntil: 0,
      obFirstTriedAt: 4_000_000_000_000,
      expiresAt: 4_000_000_107,
    },
  ])
})

describe('if the write that says "done" fails', () => {
  async function setUpFault(milliseconds: number) {
    const setup = await setUp()
    const { documents, clock } = setup
    const start = clock.now()
    const elapsed = () => clock.now() - start
    documents.middlewareStack.add(
      (next) => (call) =>
        JSON.stringify(call.input).includes('COMPLETED') && elapsed() < milliseconds
          ? Promise.reject(new Error('Down'))
          : next(call),
      { name: 'fault' },
    )
    onTestFinished(() => void documents.middlewareStack.remove('fault'))
    return { ...setup, elapsed, batch: sqsEvent([eventBridgeEvent(payment('a'))]) }
  }

  it.each([200, 50_000])('for %i ms, it is retried, and the effect happens once', async (milliseconds) => {
    const { handler, sent, batch, clock } = await setUpFault(milliseconds)
    expect(await handler(batch, context)).toEqual(nothingFailed)
    clock.advance(MINUTE + 1)
    await handler(batch, context)
    expect(sent).toHaveLength(1)
  })

  it('for good, the event fails before the function times out', async () => {
    const { handler, elapsed, batch } = await setUpFault(Number.POSITIVE_INFINITY)
    expect(await handler(batch, { getRemainingTimeInMillis: () => MINUTE - elapsed() })).toEqual(failed)
    expect(elapsed()).toBeLessThan(MINUTE - 1_000)
  })
})

it("the inbox reads a duplicate's record if the failed write does not return it", async () => {
  const { handler, sent, documents } = await setUp()
  documents.middlewareStack.add(
    (next) => (call) => next({ input: { ...call.input, ReturnValuesOnConditionCheckFailure: undefined } }),
    { name: 'withoutOldItem' },
  )
  onTestFinished(() => void documents.middlewareStack.remove('withoutOldItem'))
  const batch = sqsEvent([eventBridgeEvent(payment('a'))])
  await handler(batch, context)
  expect(await handler(batch, context)).toEqual(nothingFailed)
  expect(sent).toHaveLength(1)
})

/** Sends the first such command twice, as the SDK does when a response is lost. Returns a function that sends it again. */
function repeatFirst(documents: DynamoDBDocumentClient, commandName: string, text = '') {
  let again: (() => Promise<unknown>) | undefined
  documents.middlewareStack.add(
    (next, context) => async (call) => {
      if (
        context.commandName === commandName &&
        JSON.stringify(call.input).includes(text) &&
        again === undefined
      ) {
        again = () => next(call).catch(() => undefined)
        await next(call)
      }
      return next(call)
    },
    { name: 'repeatFirst' },
  )
  onTestFinished(() => void documents.middlewareStack.remove('repeatFirst'))
  return () => {
    expect(again, `${commandName} was never sent`).toBeDefined()
    return again?.()
  }
}

describe('if DynamoDB receives a request twice', () => {
  it.each(['INPROGRESS', 'COMPLETED'])(
    'the write that says %s neither blocks nor repeats the effect',
    async (status) => {
      const { handler, sent, documents } = await setUp()
      const arriveLate = repeatFirst(documents, 'UpdateItemCommand', status)
      const batch = sqsEvent([eventBridgeEvent(payment('a'))])
      expect(await handler(batch, context)).toEqual(nothingFailed)
      await arriveLate()
      expect(await handler(batch, context)).toEqual(nothingFailed)
      expect(sent).toHaveLength(1)
    },
  )

  it("a failed try's unlocking does not change the record of a later delivery", async () => {
    let isDown = true
    const { handler, sent, documents } = await setUp(() => {
      if (isDown) throw new RangeError('no mail')
    })
    const arriveLate = repeatFirst(documents, 'PutItemCommand', 'obFirstTriedAt')
    const batch = sqsEvent([eventBridgeEvent(payment('a'))])
    expect(await handler(batch, context)).toEqual(failed)
    expect(output()).toContain('RangeError')
    isDown = false
    await handler(batch, context)
    await arriveLate()
    expect(await handler(batch, context)).toEqual(nothingFailed)
    expect(sent).toHaveLength(1)
  })
})
