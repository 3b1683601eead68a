import { SQSClient } from '@aws-sdk/client-sqs'
import { describe, expect, it, vi } from 'vitest'
import { createConsumer, PermanentError, RetryLaterError } from '../../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../../lib/testing/index.js'
import { type EngineTable, useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { payment } from '../../support/events.js'
import { setUpOrderConsumer } from '../../support/order-consumer.js'
import { capturedOutput, emittedWarnings } from '../../support/output.js'
import { eventBatch, failures, stubHoldVariables, stubInboxVariables } from '../set-up.js'
import { totals } from './set-up-contention.js'

const output = capturedOutput()
emittedWarnings()
const engine = useDynamoDbEngine()

const reads = ({ sent }: EngineTable) => sent.filter((name) => name === 'BatchGetItem').length
const ofManyOrders = (length: number, version?: number) =>
  Array.from({ length }, (_, index) => payment(`o-${index}`, version))
const ofOneOrder = (length: number) => Array.from({ length }, (_, index) => payment('o-1', index + 1))

/** Passes each read of the table through `change`, which gets its partition keys and a function that sends it. */
function changeReads(table: EngineTable, change) {
  const send = table.client.send.bind(table.client)
  vi.spyOn(table.client, 'send').mockImplementation(async (command) => {
    const keys = command.input.RequestItems?.[table.tableName].Keys
    return keys === undefined ? send(command) : change(keys, () => send(command))
  })
}

const keyOf = (keys, { eventId }) => keys.find(({ pk }) => pk.endsWith(eventId))

describe('a batch', () => {
  it.each([
    ['100 aggregates', 1, () => ofManyOrders(100)],
    ['101 aggregates', 2, () => ofManyOrders(101)],
    ['60 aggregates with positions', 2, () => ofManyOrders(60, 1)],
    ['ten events of one aggregate', 1, () => Array.from({ length: 10 }, () => payment('o-1'))],
    ['ten versions of one aggregate', 1, () => ofOneOrder(10)],
  ])('of %s takes %i reads, and runs no handler when it comes again', async (_, count, create) => {
    const table = await engine.table()
    const events = create()
    const setup = setUpOrderConsumer(table)
    for (const times of [1, 2]) {
      expect(await setup.handler(eventBatch(...events))).toEqual(failures())
      expect([reads(table), setup.runs()]).toEqual([times * count, events.length])
    }
  })

  it('of 100 versions takes one read, if the consumer keeps no positions', async () => {
    const table = await engine.table()
    stubInboxVariables(table)
    const OrderPaid = vi.fn()
    const handler = createConsumer(totals, { OrderPaid }, { client: table.client })
    expect(await handler(eventBatch(...ofManyOrders(100, 1)))).toEqual(failures())
    expect([reads(table), OrderPaid.mock.calls.length]).toEqual([1, 100])
  })

  it('runs the handler once for an event that it has twice', async () => {
    const setup = setUpOrderConsumer(await engine.table())
    const twice = payment('o-1')
    expect(await setup.handler(eventBatch(payment('o-1'), twice, twice))).toEqual(failures())
    expect(setup.runs()).toBe(2)
  })

  it('gives each event the order that it has after the events before, even if one of them fails', async () => {
    const setup = setUpOrderConsumer(await engine.table(), {}, ({ aggregateVersion }) => {
      if (aggregateVersion === 3) throw new Error('no')
    })
    expect(await setup.handler(eventBatch(...ofOneOrder(5)))).toEqual(failures(2))
    expect(setup.seenOrder).toEqual(['1 first', '2 next', '3 next', '4 gap', '5 next'])
  })

  it('reads nothing for the events that it ignores', async () => {
    const table = await engine.table()
    const replays = ofManyOrders(20).map((event) => ({ ...eventBridgeEvent(event), 'replay-name': 'r' }))
    const send = vi.spyOn(table.client, 'send')
    const { handler } = setUpOrderConsumer(table, { onReplay: 'ignore' })
    await handler(sqsEvent([eventBridgeEvent(payment('new')), ...replays]))
    expect(send.mock.calls[0][0].input.RequestItems[table.tableName].Keys).toHaveLength(1)
  })

  it('of an ordered consumer looks for the held events of all its aggregates together', async () => {
    stubHoldVariables(3_600, 5)
    const table = await engine.table()
    const setup = setUpOrderConsumer(table, { order: 'fromFirst' })

    vi.spyOn(SQSClient.prototype, 'send').mockResolvedValue({})
    expect(await setup.handler(eventBatch(payment('o-17', 2)))).toEqual(failures(0))
    const before = reads(table)
    expect(await setup.handler(eventBatch(...ofManyOrders(40, 1)))).toEqual(failures())
    // One for the events, two for the look, and five for the one aggregate that has a copy.
    expect(reads(table) - before).toBe(8)
    expect(await setup.payments('o-17')).toBe(2)
  })
})

describe('if another worker commits while a message waits', () => {
  /** Handles `waiting` behind another message. Meanwhile, another worker handles `elsewhere`. */
  async function race({ waiting, elsewhere = [waiting], handle = () => {}, attempt = 1, ...options }) {
    const table = await engine.table()
    const other = setUpOrderConsumer(table, options)
    const onError = vi.fn()
    const setup = setUpOrderConsumer(table, { ...options, concurrency: 1, onError }, async (event, tx) => {
      if (event.aggregateId === 'ahead') await other.handler(eventBatch(...elsewhere))
      else await handle(event, tx, table)
    })
    const bodies = [payment('ahead', 1), waiting].map((event) => eventBridgeEvent(event))
    const response = await setup.handler(sqsEvent(bodies, { attempt }))
    return { ...setup, response, errors: onError.mock.calls.map(([error]) => error.name) }
  }
  const throwAlreadyPaid = () => {
    throw new PermanentError('AlreadyPaid')
  }

  it.each([
    ['returns', () => {}],
    ['throws', throwAlreadyPaid],
    [
      'has a condition that fails',
      (_, tx, { tableName }) =>
        tx.check({
          TableName: tableName,
          Key: { pk: 'no', sk: 'no' },
          ConditionExpression: 'attribute_exists(pk)',
        }),
    ],
  ])('the same event is a duplicate, if the handler %s', async (_, handle) => {
    for (const version of [undefined, 1]) {
      const { response, errors, payments, runs } = await race({ waiting: payment('o-1', version), handle })
      expect([response, errors, await payments('o-1'), runs()]).toEqual([failures(), [], 1, 2])
    }
    expect(output()).toContain('DuplicatesSkipped')
    expect(output()).not.toContain('MessagesFailed')
  })

  it("another event does not excuse the handler's error", async () => {
    const { response, errors } = await race({
      waiting: payment('o-1'),
      elsewhere: [payment('o-1')],
      handle: throwAlreadyPaid,
    })
    expect([response, errors]).toEqual([failures(1), ['PermanentError']])
  })

  it('a redelivered message does not run', async () => {
    expect((await race({ waiting: payment('o-1'), attempt: 2 })).runs()).toBe(1)
  })

  it.each([
    ['returns', () => {}],
    ['throws', ({ order }) => order === 'first' && throwAlreadyPaid()],
  ])('a handler that got an outdated order runs again, if it %s', async (_, handle) => {
    const { response, seenOrder, payments } = await race({
      waiting: payment('o-1', 1),
      elsewhere: [payment('o-1', 2)],
      handle,
    })
    expect([response, seenOrder.slice(1), await payments('o-1')]).toEqual([
      failures(),
      ['1 first', '1 old'],
      2,
    ])
  })

  it('an event that is no longer early is not held', async () => {
    stubHoldVariables(3_600, 5)
    const { response, seenOrder } = await race({
      waiting: payment('o-1', 2),
      elsewhere: [payment('o-1', 1)],
      order: 'fromFirst',
    })
    expect([response, seenOrder]).toEqual([failures(), ['1 first', '2 next']])
  })

  it.each([
    [new PermanentError('AlreadyPaid'), 'ThrottlingException'],
    [new RetryLaterError('Busy', { seconds: 600 }), 'RetryLaterError'],
  ])("a failed read after the handler's %s makes no permanent failure, but a %s", async (error, name) => {
    const { errors } = await race({
      waiting: payment('o-1'),
      handle: (_event, _tx, table) => {
        changeReads(table, () => Promise.reject(Object.assign(new Error(), { name: 'ThrottlingException' })))
        throw error
      },
    })
    expect(errors).toEqual([name])
  })
})

it('an event that another worker commits while its handler runs is a duplicate, even if the handler throws', async () => {
  const table = await engine.table()
  const batch = eventBatch(payment('o-1'))
  const other = setUpOrderConsumer(table)
  const setup = setUpOrderConsumer(table, {}, async () => {
    await other.handler(batch)
    throw new PermanentError('AlreadyPaid')
  })
  expect([await setup.handler(batch), await setup.payments('o-1')]).toEqual([failures(), 1])
})

describe('only one message fails', () => {
  it('if DynamoDB rejects its key', async () => {
    const table = await engine.table()
    const events = ofManyOrders(15)
    changeReads(table, (keys, send) =>
      keyOf(keys, events[12]) ? Promise.reject(new Error('Bad key')) : send(),
    )
    const setup = setUpOrderConsumer(table)
    expect([await setup.handler(eventBatch(...events)), setup.runs()]).toEqual([failures(12), 14])
  })

  it('if its partition is throttled, and the others need no further read', async () => {
    const table = await engine.table()
    const events = ofManyOrders(15)
    changeReads(table, async (keys, send) => {
      const key = keyOf(keys, events[12])
      return { ...(await send()), UnprocessedKeys: key && { [table.tableName]: { Keys: [key] } } }
    })
    const setup = setUpOrderConsumer(table)
    expect([await setup.handler(eventBatch(...events)), setup.runs(), reads(table)]).toEqual([
      failures(12),
      14,
      2,
    ])
  })
})
