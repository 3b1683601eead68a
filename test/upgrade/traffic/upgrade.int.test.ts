// Each version leaves every kind of unfinished work, and the other version finishes it. The constructs, the outbox's
// functions, the app's functions and the commands all come from the version that is deployed.

import { expect, it } from 'vitest'
import { useShortPolls } from '../../../cli/test/commands/erase/short-polls.js'
import { CONSUMERS, type Request } from './definitions.js'
import { type ReleasedApp, released, setUpReleasedApp, today } from './set-up.js'
import { STACKS } from './stacks.js'

useShortPolls()

const MINUTE = 60_000
const HOLDS_DATA = /^AWS::(DynamoDB::(Global)?Table|S3::Bucket|SQS::Queue)$/

/** Returns the last request and its event's ID. Each aggregate's name begins with `round`. */
async function leaveWork({ cloud, write, queued }: ReleasedApp, round: string) {
  const first = (name: string, more?: Partial<Request>) =>
    write({ aggregateId: `${round}-${name}`, aggregateVersion: 1, ...more })
  const inMinutes = (minutes: number) => cloud.clock.now() + minutes * MINUTE
  const putEvents = { service: 'events', operation: 'PutEvents', kind: 'partial', entries: [0] } as const

  // After a week, the dead letters are in the consumers' buckets, and the event is in the archive.
  await first('kept', { rejectedUntil: inMinutes(5) })
  await cloud.clock.advance('1m')
  await cloud.clock.skip('9d')
  expect(await queued()).toEqual({})

  const repair = cloud.faults.inject({ ...putEvents, code: 'MalformedDetail' })
  await first('undeliverable')
  await cloud.clock.advance('10s')
  repair()
  await first('rejected', { rejectedUntil: inMinutes(1) })
  await first('failing', { failsUntil: inMinutes(4) })
  await first('held', { aggregateVersion: 2 })
  await write({ aggregateId: `${round}-scheduled`, availableAt: inMinutes(4) })
  await cloud.clock.advance('30s')
  // The sweeper has to send this one again.
  const restore = cloud.faults.inject({ ...putEvents, code: 'InternalFailure' })
  const request = { aggregateId: `${round}-retried`, aggregateVersion: 1 }
  const eventId = await write(request)
  await cloud.clock.advance('20s')
  restore()

  expect(await queued()).toEqual({
    OutboxDeadLetterQueue: 1,
    LedgerQueue: 2,
    LedgerDeadLetterQueue: 1,
    OutboxMailQueue: 1,
    OutboxMailDeadLetterQueue: 1,
    OutboxTotalsQueue: 1,
    OutboxTotalsDeadLetterQueue: 1,
  })
  return { request, eventId }
}

async function finishWork({ cloud, write, command }: ReleasedApp, round: string): Promise<void> {
  await write({ aggregateId: `${round}-held`, aggregateVersion: 1 })
  await cloud.clock.advance('10m')
  expect(await command('redrive', '--all', '--yes')).toContain('1 redriven')
  for (const consumer of CONSUMERS)
    expect(await command('redrive', '--consumer', consumer, '--all', '--yes')).toContain('2 redriven')
  await cloud.clock.advance('2m')
}

async function expectEachEffectOnce(app: ReleasedApp, when: string): Promise<void> {
  for (const consumer of CONSUMERS) {
    const expected: Record<string, number[]> = {}
    for (const { aggregateId, aggregateVersion = 0 } of app.written.values())
      if (consumer !== 'Ledger' || aggregateVersion > 0)
        expected[aggregateId] = [...(expected[aggregateId] ?? []), aggregateVersion].sort(ascending)
    const effects = await app.effectsOf(consumer)
    // Only the ledger has an order.
    if (consumer !== 'Ledger') for (const versions of Object.values(effects)) versions.sort(ascending)
    expect(effects, `${consumer} ${when}`).toEqual(expected)
  }
  expect(await app.countedEvents()).toBe(app.written.size)
  expect(await app.queued(), when).toEqual({})
}

const ascending = (one: number, other: number): number => one - other

it.each(STACKS)(
  '$name is upgraded and rolled back under traffic, and every effect happens once',
  async (stack) => {
    const app = await setUpReleasedApp(stack)
    for (const [round, version] of [
      ['upgrade', today],
      ['rollback', released],
    ] as const) {
      const { request, eventId } = await leaveWork(app, round)
      expect(await app.effectsOf('Totals')).not.toHaveProperty(request.aggregateId)

      const changes = await app.deployUnderTraffic(version)
      expect(changes).toContainEqual(
        expect.objectContaining({ logicalId: app.cloud.logicalId('Shop/WriterFunction'), action: 'updated' }),
      )
      const losses = changes.filter(
        ({ type, action, logicalId }) =>
          HOLDS_DATA.test(type) &&
          !['created', 'updated'].includes(action) &&
          !logicalId.includes('PlaceholderQueue'),
      )
      expect(losses, round).toEqual([])

      // The last release cannot decrypt a result of format 11. It must neither commit again, nor return `undefined`.
      const repeat = await app.cloud.invoke('Shop/WriterFunction', request)
      if (version === today) expect(repeat).toMatchObject({ kind: 'success', payload: eventId })
      else expect(JSON.stringify(repeat)).toContain('This idempotency key was already used')
      await finishWork(app, round)
      await expectEachEffectOnce(app, `after the ${round}`)

      // The inboxes know every event, whichever version handled or archived it.
      const replay = await app.command('replay', '--from', 'both', '--since', '30d', '--yes')
      expect(replay).toContain(` ${app.written.size} sent`)
      await app.cloud.clock.advance('5m')
      await expectEachEffectOnce(app, `after the replay that follows the ${round}`)
    }
  },
)
