import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import { Redrive } from '../../lib/dead-letter/redrive.js'
import { OWNER } from '../../lib/store/layout.js'
import { sqsEvent } from '../support/delivery/dead-letters.js'
import { idOf, keyOf } from '../support/delivery/rows.js'
import { ACCEPTED, each, MALFORMED, REFUSED } from '../support/delivery/scripted-destination.js'
import { HOUR, MINUTE, type SweeperSetup, setUpSweeper } from '../support/delivery/sweeper.js'

const NO_FAILURES = { batchItemFailures: [] }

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
  }, 60_000)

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
