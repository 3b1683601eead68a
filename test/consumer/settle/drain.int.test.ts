import { ChangeMessageVisibilityCommand, SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { PermanentError } from '../../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../../lib/testing/index.js'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { payment } from '../../support/events.js'
import { setUpSqs } from '../../support/mocked-sqs.js'
import { setUpOrderConsumer } from '../../support/order-consumer.js'
import { capturedOutput } from '../../support/output.js'
import { DAY, eventBatch, failures, stubHoldVariables } from '../set-up.js'

const output = capturedOutput()
const engine = useDynamoDbEngine()
const sqs = setUpSqs(mockClient(SQSClient))
const RETRY_SECONDS = 10
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date'] })
  stubHoldVariables(600, RETRY_SECONDS)
})

const done = failures()
const waits = failures(0)
const advanceSeconds = (seconds: number) => vi.setSystemTime(Date.now() + seconds * 1000)
const message = (version: number) => eventBatch(payment('o', version))
const deadLetters = () => sqs.commandCalls(SendMessageCommand).length

async function setUp(before?: Parameters<typeof setUpOrderConsumer>[2]) {
  const table = await engine.table()
  const onError = vi.fn()
  const setup = setUpOrderConsumer(table, { order: 'fromFirst', onError }, before)
  /** Makes the table fail requests that contain this text. Returns a function that undoes it. */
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
  return { ...setup, table, onError, refuse }
}

describe('held events', () => {
  it('are handled as soon as the missing event arrives, and their messages are then duplicates', async () => {
    const setup = await setUp()
    const early = [4, 2, 3].map(message)
    for (const one of early) expect(await setup.handler(one)).toEqual(waits)
    expect(await setup.handler(message(1))).toEqual(done)
    expect(setup.seenOrder).toEqual(['1 first', '2 next', '3 next', '4 next'])
    for (const one of early) expect(await setup.handler(one)).toEqual(done)
    expect(await setup.payments('o')).toBe(4)
  })

  it("are not run from a copy that an earlier release saved of another service's answer", async () => {
    const setup = await setUp()
    const { client, tableName: TableName } = setup.table
    const original = eventBridgeEvent(payment('o', 2))
    const answer = { ...original, 'detail-type': 'OrderPacked', detail: { ...original.detail, parcel: 'p' } }
    await setup.handler(sqsEvent([original]))
    const { Items = [] } = await client.send(new ScanCommand({ TableName }))
    const Item = { ...Items.find((item) => 'obHeldBody' in item), obHeldBody: JSON.stringify(answer) }
    await client.send(new PutCommand({ TableName, Item }))

    expect(await setup.handler(message(1))).toEqual(done)
    expect(await setup.handler(sqsEvent([answer]))).toEqual(done)
    expect(setup.seenOrder).toEqual(['1 first'])
    expect(await setup.handler(sqsEvent([original]))).toEqual(done)
    expect(setup.seenOrder).toEqual(['1 first', '2 next'])
  })

  it('are handled in order within a transaction that has one version or several', async () => {
    const setup = await setUp()
    const places = [
      [3, 0, 1],
      [2, 2, 3],
      [1, 1, 3],
      [1, 0, 3],
    ] as const
    for (const [version, eventIndex, eventCount] of places)
      await setup.handler(sqsEvent([eventBridgeEvent(payment('o', version), { eventIndex, eventCount })]))
    expect(setup.seenOrder).toEqual(['1.0 first', '1.1 next', '2.2 next', '3 next'])
  })

  it('leave the queue immediately if the missing event is in their batch', async () => {
    const setup = await setUp()
    await setup.handler(message(2))
    expect(await setup.handler(eventBatch(payment('o', 3), payment('o', 1)))).toEqual(done)
    expect(await setup.payments('o')).toBe(3)
  })

  it('stop being handled near the timeout, and continue when SQS delivers any held message again', async () => {
    let left = 10_000
    const setup = await setUp(() => {
      left -= 4_000
    })
    const last = message(5)
    for (const one of [last, message(2), message(3)]) await setup.handler(one)
    expect(await setup.handler(message(1), { getRemainingTimeInMillis: () => left })).toEqual(done)
    expect(setup.seenOrder).toEqual(['1 first', '2 next'])
    expect(await setup.handler(last)).toEqual(waits)
    expect(setup.seenOrder).toEqual(['1 first', '2 next', '3 next'])
  })

  it('do not get a new copy at every delivery', async () => {
    const setup = await setUp()
    const early = [eventBridgeEvent(payment('o', 2))]
    await setup.handler(sqsEvent(early))
    const stored = await setup.items('INBOX#')
    advanceSeconds(10)
    await setup.handler(sqsEvent(early, { attempt: 2 }))
    expect(await setup.items('INBOX#')).toEqual(stored)
    // The copy lasts for 219 seconds, and is renewed once about half of them are left.
    advanceSeconds(120)
    await setup.handler(sqsEvent(early, { attempt: 3 }))
    expect(await setup.items('INBOX#')).toMatchObject([{ obHeldAttempt: 3 }])
  })
})

describe("a held event's copy", () => {
  it('is not tried again after its handler fails, until its message returns', async () => {
    const setup = await setUp(({ aggregateVersion }) => {
      if (aggregateVersion === 2) throw new Error('secret')
    })
    const [second, third] = [message(2), message(3)]
    for (const one of [second, third]) await setup.handler(one)
    expect(await setup.handler(message(1))).toEqual(done)
    expect(await setup.handler(third)).toEqual(waits)
    expect(setup.seenOrder).toEqual(['1 first', '2 next'])
    expect(setup.onError).not.toHaveBeenCalled()
    expect(output()).not.toContain('secret')
    expect(await setup.handler(second)).toEqual(waits)
    expect(setup.onError).toHaveBeenCalledOnce()
  })

  it('only delays the event if it cannot be written or read', async () => {
    const setup = await setUp()
    setup.refuse('HELD#')
    const second = message(2)
    expect(await setup.handler(second)).toEqual(waits)
    expect(await setup.handler(message(1))).toEqual(done)
    expect(await setup.handler(second)).toEqual(done)
    expect(setup.seenOrder).toEqual(['1 first', '2 next'])
    expect(setup.onError).not.toHaveBeenCalled()
    expect(output()).toContain('could not be read or written')
  })
})

describe('a held event that becomes a dead letter', () => {
  async function setUpOverdue() {
    const setup = await setUp()
    const second = message(2)
    advanceSeconds(595)
    await setup.handler(second)
    advanceSeconds(10)
    return { setup, second }
  }

  it('is not handled from its copy after the deadline', async () => {
    const { setup, second } = await setUpOverdue()
    expect(await setup.handler(second)).toEqual(done)
    await setup.handler(message(1))
    expect({ dead: deadLetters(), handled: setup.seenOrder }).toEqual({ dead: 1, handled: ['1 first'] })
  })

  it('stays in the queue until its copy is withdrawn', async () => {
    const { setup, second } = await setUpOverdue()
    setup.refuse('TransactItems')
    expect(await setup.handler(second)).toEqual(waits)
    expect(deadLetters()).toBe(0)
  })

  it('is not handled from its copy after a PermanentError', async () => {
    const setup = await setUp(({ aggregateVersion }) => {
      if (aggregateVersion === 2) throw new PermanentError('Rejected')
    })
    const second = payment('o', 2)
    await setup.handler(eventBatch(second))
    expect(await setup.handler(eventBatch(payment('o', 1), second))).toEqual(done)
    await setup.handler(message(3))
    expect({ dead: deadLetters(), handled: setup.seenOrder }).toEqual({
      dead: 1,
      handled: ['1 first', '2 next'],
    })
  })

  it('is not handled from its copy after the last receive that SQS allows', async () => {
    const setup = await setUp()
    await setup.handler(sqsEvent([eventBridgeEvent(payment('o', 2))], { attempt: 209 }))
    // The message is hidden for ten seconds, and its last receive hides it for at least one more.
    advanceSeconds(11)
    await setup.handler(message(1))
    expect(setup.seenOrder).toEqual(['1 first'])
  })
})

describe('a stuck aggregate', () => {
  const lines = (text: string) =>
    output()
      .split('\n')
      .filter((line) => line.includes(text))
      .map((line) => JSON.parse(line))

  it('is reported by how long it has stood still, at any log level, and is logged after five minutes', async () => {
    vi.stubEnv('AWS_LAMBDA_LOG_LEVEL', 'WARN')
    const setup = await setUp()
    const early = message(5)
    await setup.handler(early)
    advanceSeconds(400)
    await setup.handler(early)
    await setup.handler(eventBatch(payment('o', 1), payment('o', 2)))
    advanceSeconds(20)
    await setup.handler(early)
    expect(lines('ConsumerGapAge')).toMatchObject(
      [0, 400, 20].map((ConsumerGapAge) => ({ service: 'queue', level: 'WARN', ConsumerGapAge })),
    )
    expect(lines('"outcome":"stuck"')).toMatchObject([
      { aggregateType: 'Order', aggregateId: 'o', missing: 'version 1, versions 2 to 4', stuckSeconds: 400 },
    ])
  })
})

describe('the hold deadline', () => {
  it("restarts when the aggregate advances, with waits that fit the queue's remaining receives", async () => {
    vi.stubEnv('OUTBOX_CONSUMER_RETENTION_SECONDS', String(4 * DAY))
    vi.stubEnv('OUTBOX_CONSUMER_MAX_RECEIVE_COUNT', '65')
    const setup = await setUp()
    const early = sqsEvent([eventBridgeEvent(payment('o', 9))], { attempt: 55 })
    advanceSeconds(500)
    await setup.handler(eventBatch(payment('o', 1), payment('o', 2)))
    advanceSeconds(500)
    expect(await setup.handler(early)).toEqual(waits)
    expect(sqs.commandCalls(ChangeMessageVisibilityCommand)[0]?.args[0].input.VisibilityTimeout).toBe(776)
    advanceSeconds(100)
    expect(await setup.handler(early)).toEqual(done)
    expect(deadLetters()).toBe(1)
  })

  it('expires even if an event of a later transaction has a copy at the missing index', async () => {
    const setup = await setUp()
    const inTransaction = (version: number, eventIndex: number) =>
      sqsEvent([eventBridgeEvent(payment('o', version), { eventIndex, eventCount: 2 + version })])
    const last = message(3)
    await setup.handler(inTransaction(1, 0))
    advanceSeconds(600)
    await setup.handler(inTransaction(2, 1))
    expect(await setup.handler(last)).toEqual(done)
    expect({ dead: deadLetters(), handled: setup.seenOrder }).toEqual({ dead: 1, handled: ['1.0 first'] })
  })

  it('does not expire while the next event has a copy', async () => {
    const setup = await setUp()
    const last = message(9)
    advanceSeconds(600)
    await setup.handler(message(2))
    const stop = setup.refuse('HELD#')
    await setup.handler(message(1))
    stop()
    expect(await setup.handler(last)).toEqual(waits)
    expect(setup.seenOrder).toEqual(['1 first', '2 next'])
  })
})

it('two shuffled events per second on one aggregate are delayed no longer than the shuffle itself', async () => {
  const EVENTS = 80
  const start = Date.now()
  const delays: number[] = []
  const setup = setUpOrderConsumer(await engine.table(), { order: 'fromFirst' }, ({ aggregateVersion = 0 }) =>
    delays.push(Date.now() - start - aggregateVersion * 500),
  )
  // Each event is up to two seconds late.
  const random = seededRandom(1)
  const queue = Array.from({ length: EVENTS }, (_, index) => ({
    body: eventBridgeEvent(payment('o', index + 1)),
    visibleAt: start + (index + 1) * 500 + Math.floor(random() * 2000),
    attempt: 1,
  }))

  let held = 0
  const take = () => queue.sort((a, b) => a.visibleAt - b.visibleAt).shift()
  for (let message = take(); message !== undefined; message = take()) {
    const { body, visibleAt, attempt } = message
    vi.setSystemTime(visibleAt)
    const { batchItemFailures } = await setup.handler(sqsEvent([body], { attempt }))
    if (batchItemFailures.length === 0) continue
    held += 1
    expect(attempt, 'a message is a duplicate at its first check').toBe(1)
    queue.push({ body, visibleAt: visibleAt + RETRY_SECONDS * 1000, attempt: attempt + 1 })
  }

  expect(held).toBeGreaterThan(EVENTS / 4)
  expect(setup.seenOrder).toEqual([
    '1 first',
    ...Array.from({ length: EVENTS - 1 }, (_, at) => `${at + 2} next`),
  ])
  expect(Math.max(...delays)).toBeLessThan(2000)
})
