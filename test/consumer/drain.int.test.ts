import {
  ChangeMessageVisibilityCommand,
  GetQueueAttributesCommand,
  SendMessageCommand,
  SQSClient,
} from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { OutboxEvent } from '../../lib/event/define-event.js'
import { PermanentError } from '../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../lib/testing/index.js'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { payment } from '../support/events.js'
import { setUpOrderConsumer } from '../support/order-consumer.js'
import { capturedOutput } from '../support/output.js'
import { DAY, stubRetryVariables } from './retry-variables.js'

const output = capturedOutput()
const engine = useDynamoDbEngine()
const sqs = mockClient(SQSClient)
afterAll(() => sqs.restore())
afterEach(() => {
  vi.unstubAllEnvs()
  vi.useRealTimers()
})
beforeEach(() => {
  sqs.reset()
  sqs.onAnyCommand().resolves({})
  vi.stubEnv('AWS_REGION', 'us-east-1')
  vi.useFakeTimers({ toFake: ['Date'] })
})

const HOLD = { deadlineSeconds: 600, retrySeconds: 10, queueUrl: 'queue', deadLetterQueueUrl: 'dead' }
const done = { batchItemFailures: [] }
const waits = { batchItemFailures: [{ itemIdentifier: 'message-0' }] }
const pass = (seconds: number) => vi.setSystemTime(Date.now() + seconds * 1000)
const batch = (...events: readonly OutboxEvent[]) => sqsEvent(events.map((event) => eventBridgeEvent(event)))
const message = (version: number) => batch(payment('o', version))
const deadLetters = () => sqs.commandCalls(SendMessageCommand).length

async function holding(before?: Parameters<typeof setUpOrderConsumer>[2]) {
  const table = await engine.table()
  const onError = vi.fn()
  const desk = setUpOrderConsumer(
    table,
    { allEventsOf: 'Order', hold: { start: 'first', ...HOLD }, onError },
    before,
  )
  /** Makes the table refuse requests that mention this text. */
  const refuse = (text: string) => {
    table.client.middlewareStack.add(
      (next) => (args) =>
        JSON.stringify(args.input).includes(text) ? Promise.reject(new Error('down')) : next(args),
      { step: 'initialize', name: 'refuse' },
    )
    const stop = () => void table.client.middlewareStack.remove('refuse')
    onTestFinished(stop)
    return stop
  }
  return { ...desk, onError, refuse }
}

describe('held events', () => {
  it('follow as soon as the missing one arrives, and their messages are then duplicates', async () => {
    const desk = await holding()
    const early = [4, 2, 3].map(message)
    for (const one of early) expect(await desk.handler(one)).toEqual(waits)
    expect(await desk.handler(message(1))).toEqual(done)
    expect(desk.seenOrder).toEqual(['1 first', '2 next', '3 next', '4 next'])
    for (const one of early) expect(await desk.handler(one)).toEqual(done)
    expect(await desk.payments('o')).toBe(4)
  })

  it('follow within a transaction, with one version or several', async () => {
    const desk = await holding()
    const places = [
      [3, 0, 1],
      [2, 2, 3],
      [1, 1, 3],
      [1, 0, 3],
    ] as const
    for (const [version, eventIndex, eventCount] of places)
      await desk.handler(sqsEvent([eventBridgeEvent(payment('o', version), { eventIndex, eventCount })]))
    expect(desk.seenOrder).toEqual(['1.0 first', '1.1 next', '2.2 next', '3 next'])
  })

  it('leave the queue at once if their own batch lets them through', async () => {
    const desk = await holding()
    await desk.handler(message(2))
    expect(await desk.handler(batch(payment('o', 3), payment('o', 1)))).toEqual(done)
    expect(await desk.payments('o')).toBe(3)
  })

  it('stop when time runs short, and any held message continues them', async () => {
    let left = 10_000
    const desk = await holding(() => {
      left -= 4_000
    })
    const last = message(5)
    for (const one of [last, message(2), message(3)]) await desk.handler(one)
    expect(await desk.handler(message(1), { getRemainingTimeInMillis: () => left })).toEqual(done)
    expect(desk.seenOrder).toEqual(['1 first', '2 next'])
    expect(await desk.handler(last)).toEqual(waits)
    expect(desk.seenOrder).toEqual(['1 first', '2 next', '3 next'])
  })

  it('do not write their copy again at each check', async () => {
    const desk = await holding()
    const early = [eventBridgeEvent(payment('o', 2))]
    await desk.handler(sqsEvent(early))
    const stored = await desk.items('INBOX#')
    pass(10)
    await desk.handler(sqsEvent(early, { attempt: 2 }))
    expect(await desk.items('INBOX#')).toEqual(stored)
    pass(50)
    await desk.handler(sqsEvent(early, { attempt: 3 }))
    expect(await desk.items('INBOX#')).toMatchObject([{ obHeldAttempt: 3 }])
  })
})

describe('a copy that fails', () => {
  it('is left to its own message, and is not tried by the messages behind it', async () => {
    const desk = await holding(({ aggregateVersion }) => {
      if (aggregateVersion === 2) throw new Error('secret')
    })
    const [second, third] = [message(2), message(3)]
    for (const one of [second, third]) await desk.handler(one)
    expect(await desk.handler(message(1))).toEqual(done)
    expect(await desk.handler(third)).toEqual(waits)
    expect(desk.seenOrder).toEqual(['1 first', '2 next'])
    expect(desk.onError).not.toHaveBeenCalled()
    expect(output()).not.toContain('secret')
    expect(await desk.handler(second)).toEqual(waits)
    expect(desk.onError).toHaveBeenCalledOnce()
  })

  it('to be written or read costs only the wait', async () => {
    const desk = await holding()
    desk.refuse('HELD#')
    const second = message(2)
    expect(await desk.handler(second)).toEqual(waits)
    expect(await desk.handler(message(1))).toEqual(done)
    expect(await desk.handler(second)).toEqual(done)
    expect(desk.seenOrder).toEqual(['1 first', '2 next'])
    expect(desk.onError).not.toHaveBeenCalled()
    expect(output()).toContain('could not be read or written')
  })
})

describe('the copy of a dead letter never runs', () => {
  async function overdue() {
    const desk = await holding()
    const second = message(2)
    pass(595)
    await desk.handler(second)
    pass(10)
    return { desk, second }
  }

  it('if its gap was not filled in time', async () => {
    const { desk, second } = await overdue()
    expect(await desk.handler(second)).toEqual(done)
    await desk.handler(message(1))
    expect({ dead: deadLetters(), told: desk.seenOrder }).toEqual({ dead: 1, told: ['1 first'] })
  })

  it('because a message stays in the queue until its copy is withdrawn', async () => {
    const { desk, second } = await overdue()
    desk.refuse('TransactItems')
    expect(await desk.handler(second)).toEqual(waits)
    expect(deadLetters()).toBe(0)
  })

  it('if its handler rejected it', async () => {
    stubRetryVariables()
    const desk = await holding(({ aggregateVersion }) => {
      if (aggregateVersion === 2) throw new PermanentError('Rejected')
    })
    const second = payment('o', 2)
    await desk.handler(batch(second))
    expect(await desk.handler(batch(payment('o', 1), second))).toEqual(done)
    await desk.handler(message(3))
    expect({ dead: deadLetters(), told: desk.seenOrder }).toEqual({ dead: 1, told: ['1 first', '2 next'] })
  })

  it('if SQS has moved it after its last receive', async () => {
    const desk = await holding()
    await desk.handler(sqsEvent([eventBridgeEvent(payment('o', 2))], { attempt: 65 }))
    pass(10)
    await desk.handler(message(1))
    expect(desk.seenOrder).toEqual(['1 first'])
  })
})

describe('the deadline', () => {
  it("starts again when the aggregate advances, and the waits then fit the queue's receives", async () => {
    const Attributes = { MessageRetentionPeriod: `${4 * DAY}`, RedrivePolicy: '{"maxReceiveCount":65}' }
    sqs.on(GetQueueAttributesCommand).resolves({ Attributes })
    const desk = await holding()
    const early = sqsEvent([eventBridgeEvent(payment('o', 9))], { attempt: 55 })
    pass(500)
    await desk.handler(batch(payment('o', 1), payment('o', 2)))
    pass(500)
    expect(await desk.handler(early)).toEqual(waits)
    expect(sqs.commandCalls(ChangeMessageVisibilityCommand)[0]?.args[0].input.VisibilityTimeout).toBe(776)
    pass(100)
    expect(await desk.handler(early)).toEqual(done)
    expect(deadLetters()).toBe(1)
  })

  it("ends although a later transaction's event has a copy at the missing event's index", async () => {
    const desk = await holding()
    const inTransaction = (version: number, eventIndex: number) =>
      sqsEvent([eventBridgeEvent(payment('o', version), { eventIndex, eventCount: 2 + version })])
    const last = message(3)
    await desk.handler(inTransaction(1, 0))
    pass(600)
    await desk.handler(inTransaction(2, 1))
    expect(await desk.handler(last)).toEqual(done)
    expect({ dead: deadLetters(), told: desk.seenOrder }).toEqual({ dead: 1, told: ['1.0 first'] })
  })

  it('does not end while the next event has a copy', async () => {
    const desk = await holding()
    const last = message(9)
    pass(600)
    await desk.handler(message(2))
    const stop = desk.refuse('HELD#')
    await desk.handler(message(1))
    stop()
    expect(await desk.handler(last)).toEqual(waits)
    expect(desk.seenOrder).toEqual(['1 first', '2 next'])
  })
})
