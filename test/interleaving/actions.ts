import { ATTRIBUTE, OWNER } from '../../lib/store/layout.js'
import { type Bus, POISONS } from './aws/bus.js'
import type { Fault, PendingCall } from './aws/calls.js'
import { readNotice } from './aws/queues.js'
import { type EventRecord, ownerOf } from './checks/event-record.js'
import { dueAt, isSettled } from './checks/final-checks.js'
import type { Chooser } from './random.js'
import { type ActionName, MINUTE, PROFILES, SECOND } from './settings.js'
import type { Simulation } from './simulation.js'
import type { Worker } from './workers/workers.js'
import { MAX_WRITERS, type Writers } from './workers/writers.js'

/** Performs an action and returns a line for the history, or undefined if the action is not possible right now. */
type Action = (
  simulation: Simulation,
  choose: Chooser,
  writers: Writers,
) => Promise<string | undefined> | string | undefined

const MAX_SWEEPS = 3
/** The `faultRate` for workers that keep running after their timeout. */
const TIMED_OUT_FAULT_RATE = 60
/** Time jumps in minutes, chosen to pass a backoff, a lease, a record's maximum age or the grace period. */
const JUMPS: readonly number[] = [1, 1, 1, 2, 2, 2, 5, 5, 16, 16, 31, 61, 77]
const OUTAGES: readonly Bus['outage'][] = ['throttled', 'down', 'denied']

export const ACTIONS: Readonly<Record<ActionName, Action>> = {
  release: async (simulation, choose) => {
    const call = pickCall(simulation, choose)
    if (call === undefined) return undefined
    const fault = chooseFault(call, simulation, choose)
    simulation.advanceTime(1 + choose.below(40), choose)
    // The caller may just have timed out.
    if (!simulation.calls.pending.includes(call)) return `${call.worker.name} times out`
    const kind = await simulation.release(call, fault.kind, fault.failureBits)
    if (call.canFail && kind !== 'none') simulation.observer.count(`${call.name}: ${kind}`)
    if (call.canFail && kind === 'none' && fault.failureBits > 0)
      simulation.observer.count(`${call.name}: partial failure`)
    return `${call.text}, ${kind}${fault.failureBits > 0 ? ` ${fault.failureBits.toString(2)}` : ''}`
  },
  arrive: async (simulation, choose) => {
    const arrived = choose.from(simulation.calls.inFlight)
    if (arrived === undefined) return undefined
    simulation.calls.inFlight.splice(simulation.calls.inFlight.indexOf(arrived), 1)
    const { call, isOrphan } = arrived
    if (choose.oneIn(4)) return `${call.text} never arrives`
    await call.execute({ failureBits: 0, getsResponse: false, isOrphan })
    simulation.observer.count(`${call.name}: arrives late`)
    return `${call.text} arrives late`
  },
  write: async (simulation, choose, writers) => {
    if (
      isAtWorkerLimit(simulation) ||
      pendingEvents(simulation).length >= PROFILES[simulation.settings.profile].maxWaiting
    )
      return undefined
    if (simulation.workers.running.filter(({ role }) => role === 'writer').length >= MAX_WRITERS)
      return undefined
    await writers.write(choose)
    await simulation.untilBlocked()
    return 'a writer starts'
  },
  deliver: async (simulation, choose) => {
    if (simulation.mapping.state !== 'Enabled' || isAtWorkerLimit(simulation)) return undefined
    const shard = choose.from(simulation.shards)
    const batch =
      shard === undefined ? undefined : simulation.deliver(shard, 1 + choose.below(12), choose.oneIn(3))
    if (batch === undefined) return undefined
    await simulation.untilBlocked()
    return `a relay receives ${batch.records.map(({ event }) => event.name).join(' ')}`
  },
  sweep: async (simulation, choose) => {
    const sweeps = simulation.workers.running.filter(({ role, isOver }) => role === 'sweeper' && !isOver)
    if (sweeps.length >= MAX_SWEEPS || isAtWorkerLimit(simulation)) return undefined
    // Most real sweeps find nothing to do, but too many of those would waste steps here.
    if (!hasDueRows(simulation) && !choose.oneIn(3)) return undefined
    simulation.sweep(choose.oneIn(2))
    await simulation.untilBlocked()
    if (sweeps.length > 0) simulation.observer.count('overlapping sweeps')
    return `${simulation.workers.running.at(-1)?.name} starts`
  },
  updateIndex: (simulation, choose) => {
    for (let shown = 1 + choose.below(8); shown > 0; shown -= 1) simulation.table.catchUp(choose.below(1_000))
    return 'the index catches up'
  },
  redrive: (simulation, choose) => {
    const { notices } = simulation.queues
    // Recent notices are the most interesting, because an old one has usually been redriven already.
    const body = choose.oneIn(3) ? choose.from(notices) : notices.at(-1 - choose.below(3))
    if (body === undefined) return undefined
    simulation.queues.redrive(body)
    if (choose.oneIn(4)) simulation.queues.redrive(body)
    return `an operator redrives ${simulation.observer.findById(readNotice(body).row.sortKey)?.name}`
  },
  consume: async (simulation, choose) => {
    if (isAtWorkerLimit(simulation) || !simulation.consume(1 + choose.below(3), choose.oneIn(3)))
      return undefined
    await simulation.untilBlocked()
    return 'the redrive queue is consumed'
  },
  poison: (simulation, choose) => {
    const poison = choose.from(POISONS) ?? 'malformed'
    const event = choose.from(pendingEvents(simulation))
    if (event === undefined) return undefined
    simulation.bus.poison.set(event.id, poison)
    return `${event.name} is poisoned: ${poison}`
  },
  repair: (simulation, choose) => {
    const id = choose.from([...simulation.bus.poison.keys()])
    if (id === undefined) return undefined
    simulation.bus.poison.delete(id)
    return `${simulation.observer.findById(id)?.name} is repaired`
  },
  outage: (simulation, choose) => {
    simulation.bus.outage = choose.from(OUTAGES) ?? 'down'
    return `outage: ${simulation.bus.outage}`
  },
  outageEnds: (simulation) => {
    if (simulation.bus.outage === 'none') return undefined
    simulation.bus.outage = 'none'
    return 'the outage ends'
  },
  queueFails: ({ queues }) => {
    if (queues.isDown) return undefined
    queues.isDown = true
    return 'the dead-letter queue goes down'
  },
  queueWorks: ({ queues }) => {
    if (!queues.isDown) return undefined
    queues.isDown = false
    return 'the dead-letter queue recovers'
  },
  deleteBus: (simulation) => {
    if (!simulation.bus.exists) return undefined
    simulation.bus.exists = false
    return 'the bus is deleted'
  },
  recreateBus: (simulation) => {
    if (simulation.bus.exists) return undefined
    simulation.bus.exists = true
    return 'the bus is recreated'
  },
  switchArchive: ({ archive }) => {
    archive.isOn = !archive.isOn
    return `the archive is turned ${archive.isOn ? 'on' : 'off'} for new environments`
  },
  disableMapping: (simulation) => setMapping(simulation, 'Disabled'),
  enableMapping: (simulation) => setMapping(simulation, 'Enabled'),
  replaceMapping: (simulation, choose) => {
    const fromBeginning = choose.oneIn(3)
    for (const shard of simulation.shards) {
      if (fromBeginning) shard.replace(0)
      else shard.replace()
    }
    return `the mapping is replaced${fromBeginning ? ', and reads from the beginning' : ''}`
  },
  repeatBatch: (simulation, choose) =>
    choose.from(simulation.shards)?.repeatLast() === true ? 'the last batch is delivered again' : undefined,
  kill: async (simulation, choose) => {
    const worker = choose.from(simulation.workers.running)
    if (worker === undefined) return undefined
    simulation.workers.kill(worker)
    await simulation.untilBlocked()
    return `${worker.name} is killed`
  },
  expire: async (simulation, choose) => {
    const event = choose.from(
      simulation.observer.events.filter((candidate) => isExpired(candidate, simulation.now)),
    )
    if (event === undefined) return undefined
    await simulation.table.remove(event)
    simulation.observer.deleted(event)
    simulation.observer.count('deleted by TTL')
    return `${event.name} is deleted`
  },
  wait: (simulation, choose) => passTime(simulation, SECOND * (1 + choose.below(20)), choose),
  jump: (simulation, choose) => {
    if (simulation.workers.running.some(({ isOver }) => !isOver)) return undefined
    const minutes = choose.from(JUMPS) ?? 1
    return passTime(simulation, minutes * MINUTE + choose.below(MINUTE), choose)
  },
  stall: (simulation, choose) => {
    // A worker that holds events is the best one to stall, because it resumes after others have taken over.
    const frozen = choose.from(
      simulation.workers.running.filter(({ holds, isOver }) => holds.size > 0 && !isOver),
    )
    if (frozen !== undefined && !choose.oneIn(4)) {
      simulation.workers.abandon(frozen)
      simulation.observer.count('frozen')
    }
    return `${frozen?.name ?? 'no worker'} stalls, ${passTime(simulation, 2 * MINUTE + choose.below(3 * MINUTE), choose)}`
  },
}

function isAtWorkerLimit({ workers, settings }: Simulation): boolean {
  return workers.running.filter(({ isOver }) => !isOver).length >= settings.maxWorkers
}

function passTime(simulation: Simulation, milliseconds: number, choose: Chooser): string {
  simulation.advanceTime(milliseconds, choose)
  return `${milliseconds / SECOND} s pass`
}

function setMapping({ mapping, now }: Simulation, state: 'Enabled' | 'Disabled'): string | undefined {
  if (mapping.state === state) return undefined
  mapping.state = state
  mapping.changedAt = now
  return `the mapping is ${state}`
}

/** Picks the next call to run. Slow and timed-out workers rarely get a turn, so that others can overtake them. */
function pickCall({ calls: { pending } }: Simulation, choose: Chooser): PendingCall | undefined {
  const isLate = ({ isSlow, isOver }: Worker): boolean => isSlow || isOver
  const usual = pending.filter(({ worker }) => !isLate(worker))
  return choose.oneIn(usual.length === 0 ? 3 : 8) ? choose.from(pending) : choose.from(usual)
}

function chooseFault(
  { isWrite, worker }: PendingCall,
  { settings }: Simulation,
  choose: Chooser,
): { readonly kind: Fault; readonly failureBits: number } {
  // A worker that was frozen often finds its connections broken.
  const rate = worker.isOver ? TIMED_OUT_FAULT_RATE : settings.faultRate
  if (choose.below(400) < 400 - rate * (isWrite ? 4 : 1)) return { kind: 'none', failureBits: 0 }
  const kind = choose.from<Fault>(['none', 'none', 'lost', 'refused', 'late']) ?? 'none'
  return { kind, failureBits: 1 + choose.below(2 ** 12) }
}

/** Returns the PENDING events among the last 40, newest first. */
function pendingEvents({ observer }: Simulation): EventRecord[] {
  return observer.events
    .slice(-40)
    .filter(({ row }) => row?.[ATTRIBUTE.status] === 'PENDING')
    .reverse()
}

function hasDueRows({ observer, now }: Simulation): boolean {
  return observer.events.some(
    (event) => (!isSettled(event) || ownerOf(event.row) === OWNER.archive) && dueAt(event) <= now,
  )
}

function isExpired({ row }: EventRecord, now: number): boolean {
  return row?.[ATTRIBUTE.status] === 'PUBLISHED' && Number(row['expiresAt']) * SECOND <= now
}
