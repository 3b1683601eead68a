import { jsonResponse, type LocalCloud } from 'serverless-outbox/local'
import { describe, expect, it } from 'vitest'
import { HOUR } from '../../local/cloud/time/clock.js'
import type { ChangesResult } from './changes/checks.js'
import { type ChaosCommand, chaosCommand } from './command.js'
import type { HandlersReport } from './handlers/checks.js'
import type { OutboxResult } from './outbox/checks.js'

interface ChaosExit {
  readonly code: number
  readonly result: OutboxResult
  readonly errors: readonly string[]
}

async function runChaos(seed: number, command: ChaosCommand = {}): Promise<ChaosExit> {
  const out: string[] = []
  const errors: string[] = []
  const code = await chaosCommand(
    ['--events', '60', '--kills', '5', '--seed', String(seed), '--only', 'outbox', '--json'],
    { out: (line) => out.push(line), error: (line) => errors.push(line) },
    command,
  )
  return { code, result: JSON.parse(out.at(-1) ?? 'null'), errors }
}

type Entry = { readonly Detail?: string }

const EVENT_ID = /"eventId":"[^"]+"/
const PHANTOM_ID = '0190a0a0-0000-7000-8000-000000000000'

/** Simulates a relay with four bugs. Each bug affects one event, every time that the event is sent. */
function injectBugs(cloud: LocalCloud): void {
  dropIdempotencyRecord(cloud)
  const relay = cloud.logicalId('Chaos/Outbox/Relay')
  const bugs: ((entry: Entry) => readonly Entry[])[] = [
    () => [],
    (entry) => [entry, entry],
    (entry) => [{ ...entry, Detail: entry.Detail?.replace('{', '{"altered":true,') }],
    (entry) => [entry, { ...entry, Detail: entry.Detail?.replace(EVENT_ID, `"eventId":"${PHANTOM_ID}"`) }],
  ]
  const bugOf = new Map<string, (entry: Entry) => readonly Entry[]>()
  const broken = (entry: Entry): readonly Entry[] => {
    const { Detail = '' } = entry
    const eventId = EVENT_ID.exec(Detail)?.[0] ?? ''
    const bug = bugOf.get(eventId) ?? (Detail.includes('"role":"usual"') ? bugs.shift() : undefined)
    if (bug === undefined) return [entry]
    bugOf.set(eventId, bug)
    return bug(entry)
  }
  cloud.intercept(async (call, next) => {
    if (call.operation !== 'PutEvents' || call.caller.name !== relay) return next()
    const entries = call.input['Entries'] as readonly Entry[]
    const sent = entries.map(broken)
    if (sent.every(([entry], index) => entry === entries[index] && sent[index]?.length === 1)) return next()
    const response =
      sent.flat().length === 0 ? undefined : await next({ ...call.input, Entries: sent.flat() })
    if (response !== undefined && response.statusCode >= 400) return response
    // The relay gets one result for each of its entries. A dropped entry is reported as accepted.
    const results: unknown[] =
      response === undefined ? [] : JSON.parse(response.body.toString('utf8')).Entries
    const Entries = sent.map((list) => results.splice(0, list.length)[0] ?? { EventId: 'taken' })
    return jsonResponse({ FailedEntryCount: 0, Entries })
  })
}

/** Removes the idempotency record from a transaction that its client will repeat. */
function dropIdempotencyRecord(cloud: LocalCloud): void {
  cloud.intercept(({ operation, input }, next) => {
    if (operation !== 'TransactWriteItems' || !JSON.stringify(input).includes('request-4\\"')) return next()
    return next({ ...input, TransactItems: (input['TransactItems'] as unknown[]).slice(0, -1) })
  })
}

/** Takes away one consumer's alarm `consumer-stalled`. For the first hour, a former queue also looks empty to `doctor`. */
function hideSigns(cloud: LocalCloud): void {
  const queue = cloud.physicalId('Chaos/Outbox/Outside/Queue')
  const until = cloud.clock.now() + HOUR
  cloud.intercept(async ({ caller, operation, input }, next) => {
    if (caller.kind === 'user' && input['QueueUrl'] === queue && cloud.clock.now() < until)
      return jsonResponse({ Attributes: {} })
    if (operation !== 'DescribeAlarms' || !Array.isArray(input['AlarmNames'])) return next()
    const AlarmNames = input['AlarmNames'].map((name) => name.replace(/Standard.*-stalled$/, 'absent'))
    return next({ ...input, AlarmNames })
  })
}

describe('a chaos run', () => {
  it('loses no event while the relay, the sweeper and the redrive function are killed', async () => {
    const { code, result, errors } = await runChaos(7)
    expect(errors.at(-1)).toMatch(/min of the cloud's time took/)
    // Retried events may be overtaken, so any number of reordered events is right.
    const { duplicates, duplicateBound, reordered: _, repeats, ...exact } = result
    expect(exact).toEqual({
      committed: 60,
      delivered: 60,
      lost: 0,
      phantom: 0,
      deadLettered: 2,
      redriven: 2,
      kills: 5,
      seed: 7,
      altered: 0,
      notOnce: 0,
    })
    expect(repeats).toBeGreaterThan(5)
    expect(duplicates).toBeLessThanOrEqual(duplicateBound)
    expect(code).toBe(0)
  })

  it('detects lost, duplicated, altered and phantom events, and a request that took effect twice', async () => {
    const { code, result, errors } = await runChaos(8, { onStarted: injectBugs })
    expect(result).toMatchObject({ committed: 60, delivered: 59, lost: 1, phantom: 1, altered: 1, kills: 5 })
    expect(errors).toEqual(
      expect.arrayContaining([
        expect.stringMatching(/^1 event lost: /),
        '1 request had a second effect or a different response: request-4',
        `1 event arrived without being committed: ${PHANTOM_ID}`,
        expect.stringMatching(/^1 event arrived with changed content: /),
        expect.stringMatching(/^\d+ events? arrived more often than the faults explain: /),
      ]),
    )
    expect(code).toBe(1)
  })

  it('gives each event one effect or a dead letter, while handlers fail and dead letters move', async () => {
    const out: string[] = []
    const errors: string[] = []
    const code = await chaosCommand(
      '--only handlers --bus custom --events 16 --kills 3 --seed 2 --json'.split(' '),
      { out: (line) => out.push(line), error: (line) => errors.push(line) },
    )
    expect(errors.at(-1), errors.join('\n')).toMatch(/^The handlers' part took/)
    const { committed, consumers, payments }: HandlersReport['result'] = JSON.parse(out.join('')).handlers
    const results = Object.values(consumers)
    expect([committed, ...results.map(({ handled, dead }) => handled + dead)]).toEqual(Array(6).fill(16))
    const { handled } = consumers.Payments
    expect(payments).toEqual({ charges: 16, saved: handled, events: handled })
    for (const field of ['failed', 'hung', 'killed', 'moved', 'redriven'] as const)
      expect(Math.max(...results.map((result) => result[field])), field).toBeGreaterThan(0)
    expect(code).toBe(0)
  })

  it('loses events on purpose, which the hourly check and verify find exactly', async () => {
    const out: string[] = []
    const errors: string[] = []
    const code = await chaosCommand('--only losses --events 20 --seed 1 --json'.split(' '), {
      out: (line) => out.push(line),
      error: (line) => errors.push(line),
    })
    expect(errors.at(-1), errors.join('\n')).toMatch(/^The losses' part took/)
    const { losses } = JSON.parse(out.join(''))
    expect(losses).toMatchObject({
      committed: 20,
      lost: 30,
      hours: 37,
      byHourlyAlarm: 8,
      overlooked: 0,
      accused: 0,
      notOnce: 0,
      totalOffBy: 0,
    })
    expect(losses.waiting).toBeGreaterThan(0)
    expect(code).toBe(0)
  }, 900_000)

  it('stops when it is interrupted', async () => {
    const stopping = new AbortController()
    const onStarted = (cloud: LocalCloud): void => {
      cloud.listen({ onEvent: () => stopping.abort(new Error('Interrupted')) })
    }
    await expect(runChaos(9, { onStarted, signal: stopping.signal })).rejects.toThrow('Interrupted')
  })
})

// Even the shortest run of this part takes as long as two of those above, so only `npm run test:long` has it.
if (process.env['OUTBOX_LONG_TESTS'] !== undefined)
  it('a chaos run fails for exactly the waiting events that neither an alarm nor doctor leads to', async () => {
    const out: string[] = []
    const errors: string[] = []
    const code = await chaosCommand(
      '--only changes --events 10 --seed 55226 --json'.split(' '),
      { out: (line) => out.push(line), error: (line) => errors.push(line) },
      { onStarted: hideSigns },
    )
    expect(errors).toContain(
      'changes, round 1 of 1. Standard: mapping disabled, Fifo: paused, Hold: concurrency 0, Outside: fifo on',
    )
    const problems = errors.slice(errors.findIndex((line) => line.startsWith("The changes' part took")) + 1)
    expect(problems).toEqual([
      expect.stringMatching(/^\d events? for Outside waited unnoticed in the leftover \S+Queue/),
      expect.stringMatching(/^\d events? for Standard waited unnoticed in the queue of Standard: /),
    ])
    const { byAlarm, byDoctor, ...counts }: ChangesResult = JSON.parse(out.join('')).changes
    expect(counts).toMatchObject({ committed: 10, falseAlarms: 0, unhandled: 0, repeats: 0 })
    expect(Math.min(byAlarm, byDoctor)).toBeGreaterThan(0)
    expect(code).toBe(1)
  })

// The seed above has no archive, and this one has.
if (process.env['OUTBOX_LONG_TESTS'] !== undefined)
  it.each(['classic', 'custom'])(
    'the hourly check reports exactly the lost events on a %s bus, until their repair',
    async (bus) => {
      const out: string[] = []
      const errors: string[] = []
      const code = await chaosCommand(`--only losses --events 10 --seed 4 --bus ${bus} --json`.split(' '), {
        out: (line) => out.push(line),
        error: (line) => errors.push(line),
      })
      expect(errors.at(-1), errors.join('\n')).toMatch(/^The losses' part took/)
      const { losses } = JSON.parse(out.join(''))
      expect(losses).toMatchObject({ hours: 37, byHourlyAlarm: 8, overlooked: 0, accused: 0, notOnce: 0 })
      expect(losses.slowestMinutes).toBeLessThanOrEqual(120)
      expect(code).toBe(0)
    },
    900_000,
  )
