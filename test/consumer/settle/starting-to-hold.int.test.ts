import { SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, vi } from 'vitest'
import { createConsumer, defineConsumer, PermanentError } from '../../../lib/index.js'
import { sqsEvent } from '../../../lib/testing/index.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { orderPaid } from '../../support/events.js'
import { setUpSqs } from '../../support/mocked-sqs.js'
import { capturedOutput } from '../../support/output.js'
import { paid } from '../set-up.js'
import { setUpHolding } from './set-up-holding.js'

capturedOutput()
const engine = useDynamoDbEngine()
const sqs = setUpSqs(mockClient(SQSClient))

async function setUp() {
  const { tableName, keys, client } = await engine.table()
  const setup = setUpHolding(sqs, { tableName, keys, client })
  const down = new Set<string>()
  setup.before = (name) => {
    if (down.has(name)) throw new Error('down')
  }
  /** Sends the events a second apart. */
  const send = async (...names: string[]) => {
    for (const name of names) {
      setup.send(name)
      await setup.advance(1)
    }
  }
  return { setup, down, send, table: { tableName, client } }
}

describe("with `start: 'here'`, an aggregate whose first event fails", () => {
  it.each([
    ['a1', 'a2', 'a3'],
    ['a3', 'a1', 'a2'],
  ])('stays in order if its events come as %s, %s, %s', async (...names) => {
    const { setup, down, send } = await setUp()
    setup.deploy({ start: 'here' })
    down.add('a1').add('a3')
    await send(...names)
    down.clear()
    await setup.advance(40)
    expect(setup.handled).toEqual(['a1 first', 'a2 next', 'a3 next'])
  })

  it('waits for the redrive if that event becomes a dead letter', async () => {
    const { setup, send } = await setUp()
    setup.deploy({ start: 'here' })
    setup.before = () => {
      if (setup.runs.length === 1) throw new PermanentError('Rejected')
    }
    await send('a1', 'a2', 'a1')
    expect([setup.deadReasons, setup.handled]).toEqual([['Rejected'], ['a1 first', 'a2 next']])
  })
})

describe('a consumer that starts to wait', () => {
  it.each([
    ['here', ['a1 first', 'a3 gap']],
    ['first', ['a1 first']],
  ] as const)("with `start: '%s'` and a position from before handles %j", async (start, handled) => {
    const { setup, send } = await setUp()
    setup.deploy({})
    await send('a1')
    setup.deploy({ start })
    await send('a3', 'a5')
    expect(setup.handled).toEqual(handled)
  })

  it('keeps the order if the first event after that fails', async () => {
    const { setup, down, send } = await setUp()
    setup.deploy({})
    await send('a1')
    setup.deploy({ start: 'here' })
    down.add('a3')
    await send('a3', 'a4')
    down.clear()
    await setup.advance(15)
    expect(setup.handled).toEqual(['a1 first', 'a3 next', 'a4 next'])
  })

  it('passes the positions that it stored before a time without `order`, but no newer ones', async () => {
    const { setup, send, table } = await setUp()
    setup.deploy({ start: 'here' })
    await send('a1', 'b1', 'b2')
    vi.stubEnv('OUTBOX_CONSUMER_DEFINITION', 'ledger')
    vi.stubEnv('OUTBOX_INBOX_EFFECTS', 'transaction')
    vi.stubEnv('OUTBOX_HOLD_DEADLINE_SECONDS', undefined)
    vi.stubEnv('AWS_LAMBDA_INITIALIZATION_TYPE', 'on-demand')
    const unordered = defineConsumer('ledger', { events: [orderPaid], effects: 'transaction' })
    const handler = createConsumer(unordered, { OrderPaid: () => undefined }, { client: table.client })
    vi.setSystemTime(setup.clock.now())
    await handler(sqsEvent([paid('a', 2), paid('b', 3)]))
    await setup.advance(1)
    await send('a3', 'b4', 'c1', 'a5', 'c3')
    expect(setup.handled.slice(3)).toEqual(['a3 gap', 'b4 gap', 'c1 first'])
  })
})

it('held and failing events are handled once and in order after a deployment', async () => {
  const { setup, down, send } = await setUp()
  setup.deploy({ start: 'here' })
  // `a3` fails from its copy, and `b1` as the first event of its aggregate.
  down.add('a3').add('b1')
  await send('a1', 'a3', 'a4', 'a2', 'b1')
  setup.deploy({ start: 'here' })
  await setup.advance(10)
  await send('b2')
  down.clear()
  await setup.advance(300)
  const names = setup.handled.map((line) => line.slice(0, 2))
  expect(names.filter((name) => name < 'b')).toEqual(['a1', 'a2', 'a3', 'a4'])
  expect(names.filter((name) => name > 'b')).toEqual(['b1', 'b2'])
  expect([setup.waiting(), setup.deadReasons]).toEqual([0, []])
})
