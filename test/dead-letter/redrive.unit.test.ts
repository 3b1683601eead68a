import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import { Redrive } from '../../lib/dead-letter/redrive.js'
import type { PendingRow } from '../../lib/delivery/pending-row.js'
import { OWNER } from '../../lib/store/layout.js'
import { DIED_AT, deadItem, noticeOf, sqsEvent, sqsRecord } from '../support/delivery/dead-letters.js'
import { MemoryStore } from '../support/delivery/memory-store.js'
import { RecordingSink } from '../support/delivery/recording-sink.js'
import { idOf, keyOf, makeRow, outboxItem } from '../support/delivery/rows.js'
import { ACCEPTED, each, MALFORMED, REFUSED } from '../support/delivery/scripted-destination.js'
import { HOUR, MINUTE, type SweeperSetup, setUpSweeper } from '../support/delivery/set-up-sweeper.js'
import { FakeClock } from '../support/fake-clock.js'

const NO_FAILURES = { batchItemFailures: [] }
const failures = (...ids: string[]) => ({
  batchItemFailures: ids.map((itemIdentifier) => ({ itemIdentifier })),
})

function setUp(ids: readonly string[], owner?: Parameters<typeof deadItem>[1]) {
  const clock = new FakeClock()
  const store = new MemoryStore()
  const telemetry = new RecordingSink()
  const rows = ids.map((id) => {
    const row = makeRow({ aggregateId: 'a', id })
    store.put(row.key, deadItem(outboxItem('a', id), owner))
    return row
  })
  const redrive = new Redrive({
    store,
    telemetry,
    clock,
    random: () => 0.5,
    tableName: 'shop-table',
    keys: { partitionKey: 'pk', sortKey: 'sk' },
  })
  const handle = (event: Parameters<Redrive['handle']>[0], remaining = 60_000) =>
    redrive.handle(event, { getRemainingTimeInMillis: () => remaining })
  return { clock, store, telemetry, rows, handle, item: (row: PendingRow) => store.get(row.key) ?? {} }
}

const only = (rows: readonly PendingRow[]): PendingRow => {
  const [row] = rows
  if (row === undefined) throw new TypeError('There is no row')
  return row
}

describe('Redrive', () => {
  it.each(['notice', 'operator'] as const)(
    'returns a dead row with the owner %s to the sweeper, due now, and records who did it',
    async (owner) => {
      const { clock, rows, handle, item, telemetry } = setUp(['e1'], OWNER[owner])
      const row = only(rows)
      expect(await handle(sqsEvent([noticeOf(row)]))).toEqual(NO_FAILURES)
      const now = new Date(clock.now()).toISOString()
      expect(item(row)).toEqual({
        ...outboxItem('a', 'e1'),
        obStatus: 'PENDING',
        obShard: `${OWNER.retry}${row.shard.slice(1)}`,
        obDue: expect.stringMatching(new RegExp(`^${now}#[0-9a-f]{8}$`)),
        obDiedAt: DIED_AT,
        obDeaths: 1,
        obRedrivenAt: now,
        obRedrivenBy: 'AROAEXAMPLE:alice via sqs:redrive-queue',
      })
      expect(telemetry.counts).toEqual({ EventsRedriven: 1 })
      expect(telemetry.lines).toEqual([
        expect.objectContaining({ level: 'info', eventId: 'e1', messageId: 'message-1' }),
      ])
    },
  )

  it('redrives a row once, however often its message arrives', async () => {
    const { rows, handle, item, telemetry } = setUp(['e1'])
    const body = noticeOf(only(rows))
    expect(await handle(sqsEvent([body, body, body]))).toEqual(NO_FAILURES)
    const first = { ...item(only(rows)) }
    expect(await handle(sqsEvent([body]))).toEqual(NO_FAILURES)
    expect(item(only(rows))).toEqual(first)
    expect(telemetry.counts).toEqual({ EventsRedriven: 1, RedrivesSettled: 3 })
  })

  it('does not repeat a redrive that another worker makes between the read and the write', async () => {
    const { rows, store, handle, item, telemetry } = setUp(['e1'])
    const row = only(rows)
    store.onLookUp = () => {
      // The microtask runs after the read has built its response.
      queueMicrotask(() =>
        Object.assign(item(row), {
          obStatus: 'PENDING',
          obShard: 'R#eu-west-1#00',
          obDue: 'of another worker',
        }),
      )
      return []
    }
    expect(await handle(sqsEvent([noticeOf(row)]))).toEqual(NO_FAILURES)
    expect(item(row)).toMatchObject({ obStatus: 'PENDING', obDue: 'of another worker' })
    expect(telemetry.counts).toEqual({ RedrivesSettled: 1 })
  })

  it.each([
    ['before it is read', (remove: () => void): void => remove()],
    ['between the read and the write', (remove: () => void): void => queueMicrotask(remove)],
  ])('refuses the message if the row is deleted %s, because the notice is the last copy', async (_, when) => {
    const { rows, store, handle, telemetry } = setUp(['e1'])
    store.onLookUp = () => {
      when(() => store.items.clear())
      return []
    }
    expect(await handle(sqsEvent([noticeOf(only(rows))]))).toEqual(failures('message-1'))
    expect(telemetry.counts).toEqual({ RedrivesRefused: 1 })
    expect(telemetry.lines).toMatchObject([
      { level: 'error', eventId: 'e1', message: expect.stringMatching(/orphans send.*orphans drop/) },
    ])
  })

  it.each([
    ['is published', { obStatus: 'PUBLISHED', obShard: undefined }, 'published'],
    ['was already redriven', { obStatus: 'PENDING', obShard: 'R#eu-west-1#00' }, 'redriven'],
    ['has become a dead letter again', { obDiedAt: '2026-03-01T13:00:00.000Z#1badcafe' }, 'diedAgain'],
  ])(
    'acknowledges and counts the message, but changes nothing, if the row %s',
    async (_, change, outcome) => {
      const { rows, store, handle, item, telemetry } = setUp(['e1'])
      const row = only(rows)
      store.put(row.key, { ...item(row), ...change })
      const before = { ...item(row) }
      expect(await handle(sqsEvent([noticeOf(row)]))).toEqual(NO_FAILURES)
      expect(item(row)).toEqual(before)
      expect(store.applied).toEqual([])
      expect(telemetry.counts).toEqual({ RedrivesSettled: 1 })
      expect(telemetry.lines).toEqual([expect.objectContaining({ level: 'info', outcome })])
    },
  )

  it("acknowledges Lambda's report of dropped stream records", async () => {
    const { handle, telemetry } = setUp([])
    expect(await handle(sqsEvent([JSON.stringify({ DDBStreamBatchInfo: {} })]))).toEqual(NO_FAILURES)
    expect(telemetry.counts).toEqual({ RedrivesSettled: 1 })
    expect(telemetry.lines).toEqual([expect.objectContaining({ level: 'info', outcome: 'notDead' })])
  })

  it('moves a row from an unknown shard back to its real one', async () => {
    const { rows, store, handle, item } = setUp(['e1'])
    const row = only(rows)
    store.put(row.key, { ...item(row), obShard: 'D#eu-west-1#99' })
    expect(await handle(sqsEvent([noticeOf(row)]))).toEqual(NO_FAILURES)
    expect(item(row)).toMatchObject({ obStatus: 'PENDING', obShard: `${OWNER.retry}${row.shard.slice(1)}` })
  })

  it.each([
    ['has no shard', { obShard: undefined }],
    ['has an invalid shard', { obShard: 'D' }],
    ['has an invalid status', { obStatus: 'dead' }],
    ["is pending but has a dead letter's owner", { obStatus: 'PENDING' }],
  ])('refuses the message and logs why if an edited row %s', async (_, change) => {
    const { rows, store, handle, item, telemetry } = setUp(['e1'])
    const row = only(rows)
    store.put(row.key, { ...item(row), ...change })
    expect(await handle(sqsEvent([noticeOf(row)]))).toEqual(failures('message-1'))
    expect(telemetry.counts).toEqual({ RedrivesRefused: 1 })
    expect(telemetry.lines).toEqual([
      expect.objectContaining({ level: 'error', eventId: 'e1', message: expect.stringMatching('`obShard`') }),
    ])
  })

  it.each([
    ['the row has no `obDiedAt`', DIED_AT, { obDiedAt: undefined }],
    ['the row has an invalid `obDiedAt`', DIED_AT, { obDiedAt: 'yesterday' }],
    ["its `diedAt` is later than the row's", '2026-03-01T13:00:00.000Z#0badcafe', {}],
  ])('refuses the message if %s', async (_, diedAt, change) => {
    const { rows, store, handle, item, telemetry } = setUp(['e1'])
    const row = only(rows)
    store.put(row.key, { ...item(row), ...change })
    expect(await handle(sqsEvent([noticeOf(row, diedAt)]))).toEqual(failures('message-1'))
    expect(telemetry.counts).toEqual({ RedrivesRefused: 1 })
    expect(telemetry.lines).toMatchObject([{ level: 'error', message: expect.stringMatching('`obDiedAt`') }])
  })
})

describe('Redrive, with a batch', () => {
  it('reports success or failure for each message separately', async () => {
    const { rows, store, handle, item, telemetry } = setUp(['e1', 'e2', 'e3'])
    const [first, second, third] = rows.map((row) => noticeOf(row))
    store.fail(({ key }) => key.sort === 'e2')
    const foreign = noticeOf(only(rows), DIED_AT, 'other-table')
    const batch = sqsEvent([first ?? '', second ?? '', 'no JSON', third ?? '', foreign])
    expect(await handle(batch)).toEqual(failures('message-2', 'message-3', 'message-5'))
    expect(rows.map((row) => item(row)['obStatus'])).toEqual(['PENDING', 'DEAD', 'PENDING'])
    expect(telemetry.counts).toEqual({ EventsRedriven: 2, RedrivesRefused: 2, RedrivesFailed: 1 })
    expect(telemetry.lines.filter(({ level }) => level === 'error')).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ messageId: 'message-2', eventId: 'e2', errorCode: 'ThrottlingError' }),
        expect.objectContaining({ messageId: 'message-3', message: expect.stringMatching('JSON object') }),
        expect.objectContaining({ messageId: 'message-5', message: expect.stringMatching('`other-table`') }),
      ]),
    )
  })

  it('fails the messages whose rows cannot be read, and redrives the others', async () => {
    const { rows, store, handle, item, telemetry } = setUp(['e1', 'e2', 'e3'])
    store.onLookUp = ([key]) => {
      if (key?.sort === 'e1') throw Object.assign(new Error('down'), { name: 'InternalServerError' })
      return key?.sort === 'e2' ? [key] : []
    }
    const batch = sqsEvent(rows.map((row) => noticeOf(row)))
    expect(await handle(batch)).toEqual(failures('message-1', 'message-2'))
    expect(rows.map((row) => item(row)['obStatus'])).toEqual(['DEAD', 'DEAD', 'PENDING'])
    expect(telemetry.lines.map(({ errorCode }) => errorCode)).toEqual(
      expect.arrayContaining(['InternalServerError', 'UnprocessedKeys']),
    )
  })

  it('fails the remaining messages when time runs out', async () => {
    const { clock, rows, store, handle } = setUp(Array.from({ length: 8 }, (_, index) => `e${index}`))
    store.onLookUp = () => {
      clock.advance(10_000)
      return []
    }
    const { batchItemFailures } = await handle(sqsEvent(rows.map((row) => noticeOf(row))), 20_000)
    // Otherwise Lambda would kill the function, and SQS would redeliver the whole batch.
    expect(batchItemFailures.length).toBeGreaterThan(0)
    expect(store.lookedUp.length).toBeLessThan(rows.length)
  })

  it('retries failed writes for only a few seconds, even if the invocation has more time', async () => {
    const { clock, rows, store, handle } = setUp(['e1', 'e2'])
    store.fail(() => true)
    const start = clock.now()
    await handle(sqsEvent(rows.map((row) => noticeOf(row))), 600_000)
    expect(clock.now() - start).toBeLessThan(15_000)
  })
})

describe('obRedrivenBy', () => {
  const redrivenBy = async (
    more: Parameters<typeof sqsRecord>[1],
    requestedBy?: string,
  ): Promise<unknown> => {
    const { rows, handle, item } = setUp(['e1'])
    const content = JSON.parse(noticeOf(only(rows))) as object
    expect(await handle({ Records: [sqsRecord(JSON.stringify({ ...content, requestedBy }), more)] })).toEqual(
      NO_FAILURES,
    )
    return item(only(rows))['obRedrivenBy']
  }
  const attribute = (stringValue: string) => ({
    messageAttributes: { requestedBy: { stringValue, dataType: 'String' } },
  })

  it('is the requestedBy from the body, if there is one', async () => {
    expect(await redrivenBy(attribute('bob'), 'alice')).toBe('alice')
  })

  it('falls back to the message attribute', async () => {
    expect(await redrivenBy(attribute('bob'))).toBe('bob')
  })

  it('falls back to the sender and the queue', async () => {
    expect(await redrivenBy({})).toBe('AROAEXAMPLE:alice via sqs:redrive-queue')
    expect(await redrivenBy(attribute('\u0007'))).toBe('AROAEXAMPLE:alice via sqs:redrive-queue')
  })

  it('is only the queue if the sender is unknown', async () => {
    const { SenderId: _, ...attributes } = sqsRecord('').attributes
    expect(await redrivenBy({ attributes: attributes as ReturnType<typeof sqsRecord>['attributes'] })).toBe(
      'sqs:redrive-queue',
    )
  })

  it('is one line of at most 256 characters', async () => {
    expect(await redrivenBy({}, `a\nb\u0000${'👋'.repeat(1_000)}`)).toBe(`a b ${'👋'.repeat(252)}`)
  })
})

function redriveOf({ store, sink, clock }: SweeperSetup) {
  const redrive = new Redrive({
    store,
    telemetry: sink,
    clock,
    random: () => 0.5,
    tableName: 'shop-table',
    keys: { partitionKey: 'pk', sortKey: 'sk' },
  })
  return (body: string) => redrive.handle(sqsEvent([body]), { getRemainingTimeInMillis: () => 60_000 })
}

const notices = ({ sqs }: SweeperSetup): string[] =>
  sqs.commandCalls(SendMessageCommand).map(({ args }) => String(args[0].input.MessageBody))

async function sweepRepeatedly(setup: SweeperSetup, sweeps: number, interval = MINUTE): Promise<void> {
  for (let sweep = 0; sweep < sweeps; sweep += 1) {
    setup.clock.advance(interval)
    await setup.sweep()
  }
}

describe('Redrive, followed by sweeps', () => {
  it('gives a rejected event one more try, and then a new dead letter and notice', async () => {
    const setup = setUpSweeper({}, { answer: each(() => MALFORMED) })
    const redrive = redriveOf(setup)
    setup.write(OWNER.retry, ['a1'], 0)
    await sweepRepeatedly(setup, 1)
    for (const deaths of [1, 2, 3]) {
      expect(setup.state('a1')).toBe('DEAD/operator')
      expect(setup.row('a1')).toMatchObject({ obDeaths: deaths, obAttempts: 1 })
      expect(notices(setup)).toHaveLength(deaths)
      expect(JSON.parse(notices(setup).at(-1) ?? '')).toMatchObject({ deaths, attempts: 1 })
      // A dead letter is not retried until it is redriven.
      await sweepRepeatedly(setup, 3)
      expect(setup.calls()).toHaveLength(deaths)
      expect(await redrive(notices(setup).at(-1) ?? '')).toEqual(NO_FAILURES)
      await sweepRepeatedly(setup, 1)
    }
  })

  it('ignores the first notice after the event has become a dead letter again', async () => {
    const setup = setUpSweeper({}, { answer: each(() => MALFORMED) })
    const redrive = redriveOf(setup)
    setup.write(OWNER.retry, ['a1'], 0)
    await sweepRepeatedly(setup, 1)
    await redrive(notices(setup)[0] ?? '')
    await sweepRepeatedly(setup, 1)
    const before = { ...setup.row('a1') }
    expect(await redrive(notices(setup)[0] ?? '')).toEqual(NO_FAILURES)
    expect(setup.row('a1')).toEqual(before)
  })

  it('gives a failing event the full backoff and giveUpAfter again', async () => {
    const setup = setUpSweeper(
      { backoff: { base: MINUTE, cap: 2 * HOUR } },
      { answer: each((event) => (idOf(event) === 'a1' ? REFUSED : ACCEPTED)) },
    )
    const redrive = redriveOf(setup)
    setup.write(OWNER.retry, ['a1'], 0)
    setup.store.put(keyOf('a1'), {
      ...setup.row('a1'),
      obStatus: 'DEAD',
      obShard: String(setup.row('a1')['obShard']).replace(OWNER.retry, OWNER.operator),
      obDiedAt: '2026-03-01T11:00:00.000Z#0badcafe',
      obDeaths: 1,
      obAttempts: 20,
      obFailedAt: '2026-02-28T10:00:00.000Z',
      obError: 'InvalidArgument: No',
    })
    const row = { partitionKey: keyOf('a1').partition, sortKey: 'a1' }
    const message = JSON.stringify({ row, diedAt: '2026-03-01T11:00:00.000Z#0badcafe', requestedBy: 'alice' })
    expect(await redrive(message)).toEqual(NO_FAILURES)
    await sweepRepeatedly(setup, 1)
    expect(setup.state('a1')).toBe('PENDING/retry')
    expect(setup.row('a1')).toMatchObject({ obAttempts: 1, obDeaths: 1, obRedrivenBy: 'alice' })

    // The event backs off, so only some of these 46 sweeps try it.
    await sweepRepeatedly(setup, 46, 30 * MINUTE)
    expect(setup.state('a1')).toBe('PENDING/retry')
    expect(Number(setup.row('a1')['obAttempts'])).toBeLessThan(25)
    await sweepRepeatedly(setup, 8, 30 * MINUTE)
    expect(setup.state('a1')).toBe('DEAD/operator')
    expect(setup.row('a1')).toMatchObject({ obDeaths: 2, obRedrivenBy: 'alice' })
    const tries = setup.calls().length
    await sweepRepeatedly(setup, 8, 30 * MINUTE)
    expect(setup.calls()).toHaveLength(tries)
    expect(notices(setup)).toHaveLength(1)
  })

  it('delivers the event once the cause is fixed', async () => {
    const setup = setUpSweeper({}, { answer: each(() => MALFORMED) })
    const redrive = redriveOf(setup)
    setup.write(OWNER.retry, ['a1'], 0)
    await sweepRepeatedly(setup, 1)
    setup.answer = each(() => ACCEPTED)
    await redrive(notices(setup)[0] ?? '')
    await sweepRepeatedly(setup, 1)
    expect(setup.sent()).toEqual(['a1'])
    expect(setup.state('a1')).toBe('PUBLISHED')
    expect(setup.row('a1')).toMatchObject({ obDeaths: 1, obRedrivenAt: expect.any(String) })
  })
})
