import { ATTRIBUTE, OWNER } from '../../../lib/store/layout.js'
import { fenceTime } from '../../../lib/store/row.js'
import { INVARIANT } from '../../support/invariants.js'
import { MINUTE, SECOND, TIMES } from '../settings.js'
import type { Simulation } from '../simulation.js'
import { type EventRecord, ownerOf } from './event-record.js'

/** Every event must have finished after this many rounds. */
const MAX_ROUNDS = 200
const MAX_ARCHIVE_SWEEPS = 3

/**
 * Ends all faults, and lets the system run until it is idle. Then it checks that every event is published or dead, that
 * a redrive publishes the dead ones, that the index empties, and that replaying the stream publishes nothing.
 */
export async function runFinalChecks(simulation: Simulation, note: (line: string) => void): Promise<void> {
  note('all faults end')
  simulation.endFaults()
  for (const { call, isOrphan } of simulation.calls.inFlight.splice(0)) {
    await call.execute({ failureBits: 0, getsResponse: false, isOrphan })
    note(`${call.text} arrives late`)
  }
  await untilSettled(simulation, note)
  for (const event of simulation.observer.events) checkFinished(simulation, event)
  note('check: every event is published, or dead with a notice')

  for (const body of redriveMessages(simulation)) simulation.queues.redrive(body)
  await untilSettled(simulation, note)
  for (const event of simulation.observer.events)
    if (event.row !== undefined && event.row[ATTRIBUTE.status] !== 'PUBLISHED')
      simulation.observer.violate(INVARIANT.liveness, `${event.name} is not PUBLISHED after its redrive`)
  note('check: a redrive publishes every dead letter')

  await checkIndexEmpties(simulation, note)
  await checkReplay(simulation, note)
  await checkVersions(simulation)
  note('check: the aggregates match their events')
}

async function untilSettled(simulation: Simulation, note: (line: string) => void): Promise<void> {
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    await runWorkers(simulation, note)
    if (simulation.shards.some((shard) => simulation.deliver(shard, 10, false) !== undefined)) continue
    if (simulation.consume(10, false)) continue
    const waiting = simulation.observer.events.filter((event) => !isSettled(event))
    if (waiting.length === 0) return
    const due = Math.min(...waiting.map(dueAt))
    simulation.advanceTime(Math.max(MINUTE, due - simulation.now + SECOND))
    note(`${waiting.length} events are waiting, so a sweep starts`)
    simulation.sweep(false)
  }
  const waiting = simulation.observer.events.filter((event) => !isSettled(event))
  simulation.observer.violate(
    INVARIANT.liveness,
    `${waiting.map(({ name }) => name)} after ${MAX_ROUNDS} rounds`,
  )
  note('check: every event finishes')
}

/** Releases the waiting calls in order, without faults, until all workers are done. */
async function runWorkers(simulation: Simulation, note: (line: string) => void): Promise<void> {
  await simulation.untilBlocked()
  for (let call = nextCall(simulation); call !== undefined; call = nextCall(simulation)) {
    simulation.advanceTime(10)
    if (!simulation.calls.pending.includes(call)) continue
    await simulation.release(call, 'none', 0)
    note(call.text)
  }
}

/** A sleep only ends when no other call is waiting. */
function nextCall({ calls }: Simulation) {
  const sleeps = calls.pending.filter(({ wakesAt }) => wakesAt !== undefined)
  const earliest = sleeps.sort((a, b) => (a.wakesAt ?? 0) - (b.wakesAt ?? 0))[0]
  return calls.pending.find(({ wakesAt }) => wakesAt === undefined) ?? earliest
}

export function isSettled({ row }: EventRecord): boolean {
  if (row === undefined || row[ATTRIBUTE.status] === 'PUBLISHED') return true
  return row[ATTRIBUTE.status] === 'DEAD' && ownerOf(row) === OWNER.operator
}

/** Returns the latest time from which a sweep must act on the row. */
export function dueAt({ row }: EventRecord): number {
  const due = fenceTime(String(row?.[ATTRIBUTE.due]))
  if (ownerOf(row) === OWNER.relay) return due + TIMES.grace
  if (ownerOf(row) === OWNER.archive) return due + TIMES.archiveWait
  return ownerOf(row) === OWNER.notice ? due + TIMES.relayTimeout : due
}

function checkFinished({ observer }: Simulation, event: EventRecord): void {
  const { row, acceptances, sentToMissingBus } = event
  if (row === undefined || row[ATTRIBUTE.status] === 'PUBLISHED') {
    if (acceptances + sentToMissingBus === 0) observer.violate(INVARIANT.markedAfterAccepted, event.name)
  } else if (!event.notices.has(String(row[ATTRIBUTE.diedAt])))
    observer.violate(INVARIANT.noticeOwedOrSent, event.name)
}

/** Returns a redrive message for each DEAD row. */
function redriveMessages({ observer, queues }: Simulation): string[] {
  const dead = observer.events.filter(({ row }) => row?.[ATTRIBUTE.status] === 'DEAD')
  return dead.map(({ key, row }) =>
    queues.messageFor(
      { partitionKey: key.partition, sortKey: key.sort ?? '' },
      String(row?.[ATTRIBUTE.diedAt]),
    ),
  )
}

/** No published row may stay in the index, however often the archive was turned on and off. */
async function checkIndexEmpties(simulation: Simulation, note: (line: string) => void): Promise<void> {
  const waiting = (): EventRecord[] =>
    simulation.observer.events.filter(({ row }) => ownerOf(row) === OWNER.archive)
  for (let round = 0; round < MAX_ARCHIVE_SWEEPS && waiting().length > 0; round += 1) {
    simulation.advanceTime(TIMES.retentionSeconds * SECOND + TIMES.archiveWait)
    simulation.sweep(true)
    await runWorkers(simulation, note)
  }
  const stranded = waiting().map(({ name }) => name)
  if (stranded.length > 0) simulation.observer.violate(INVARIANT.leavesIndex, stranded.join(' '))
  note('check: published rows leave the index')
}

/** Replaying the whole stream and sweeping again must not publish anything. */
async function checkReplay(simulation: Simulation, note: (line: string) => void): Promise<void> {
  const before = totalAcceptances(simulation)
  for (const shard of simulation.shards) {
    shard.replace(0)
    while (shard.hasMore) {
      simulation.deliver(shard, 100, true, Number.POSITIVE_INFINITY)
      await runWorkers(simulation, note)
    }
  }
  simulation.sweep(true)
  await runWorkers(simulation, note)
  if (totalAcceptances(simulation) !== before)
    simulation.observer.violate(INVARIANT.duplicates, 'the stream was replayed')
  note('check: replaying the stream publishes nothing')
}

function totalAcceptances({ observer }: Simulation): number {
  return observer.events.reduce((sum, { acceptances }) => sum + acceptances, 0)
}

/** Each aggregate's stored version must match its committed events. */
async function checkVersions(simulation: Simulation): Promise<void> {
  const versions = new Map<string, Set<number>>()
  for (const { aggregate, committedRow } of simulation.observer.events) {
    const { metadata } = JSON.parse(String(committedRow[ATTRIBUTE.detail])) as {
      metadata: { aggregateVersion?: number }
    }
    if (metadata.aggregateVersion === undefined) continue
    const known = versions.get(aggregate) ?? new Set()
    versions.set(aggregate, known.add(metadata.aggregateVersion))
  }
  for (const [aggregate, known] of versions) {
    const version = await simulation.table.versionOf(aggregate)
    if (version !== known.size || !known.has(version))
      simulation.observer.violate(
        INVARIANT.atomic,
        `${aggregate} has version ${version}, but events for ${known.size} versions`,
      )
  }
}
