// The goal of this part: each committed event is handled, or on its way, or something leads an operator to it.

import { countMismatch, describeProblem } from '../outbox/checks.js'
import { CONSUMERS, type ConsumerName, type Effect } from '../protocol.js'

/** Where an event is. A `leftover` is a queue or a bucket that the stack no longer has. */
export type Place =
  | { readonly kind: 'table' }
  | { readonly kind: 'bus' | 'queue' | 'dead letters' | 'undelivered queue'; readonly consumerName: string }
  | { readonly kind: 'leftover'; readonly resource: string }

/** An event that one consumer has not handled yet. The run observed this itself, without the product's reports. */
export interface Waiting {
  readonly consumer: ConsumerName
  readonly eventId: string
  readonly place: Place
  /** How long it has been there. */
  readonly minutes: number
}

export interface Alarm {
  /** The section of the runbook that its description links to. */
  readonly section: string
  /** The consumer that its description names. An alarm of the outbox names none. */
  readonly consumerName?: string
}

/** What an operator has been told. */
export interface Signs {
  readonly ringing: readonly Alarm[]
  /** What `doctor` said after the last deployment. Nobody runs it without a reason, so it cannot replace an alarm. */
  readonly doctor?: { readonly code: number; readonly problems: readonly string[] }
}

interface Promised {
  /** Until then, the event counts as on its way. */
  readonly minutes: number
  /** The alarms that lead to this place. */
  readonly sections: readonly string[]
}

export const LONGEST_PROMISE_MINUTES = 60

export const PROMISES: Readonly<Record<Place['kind'], Promised>> = {
  // Five missing heartbeats of the run's sweeper, and one more period.
  table: { minutes: 30, sections: ['oldest-pending-age', 'no-heartbeat'] },
  // The bus has accepted the event, but the consumer's queue has not got it.
  bus: { minutes: 30, sections: ['consumer-stalled', 'subscriber-backlog'] },
  queue: { minutes: LONGEST_PROMISE_MINUTES, sections: ['consumer-stalled', 'consumer-failing'] },
  // An alarm's period, and the 15 minutes that an inactive queue takes to report again.
  'dead letters': { minutes: 20, sections: ['consumer-dead-letters'] },
  'undelivered queue': { minutes: 20, sections: ['consumer-undelivered'] },
  leftover: { minutes: 0, sections: [] },
}

export function isOverdue({ place, minutes }: Waiting): boolean {
  return minutes >= PROMISES[place.kind].minutes
}

export type Verdict = 'on its way' | 'alarm' | 'doctor' | 'unnoticed'

export function verdictOf(waiting: Waiting, { ringing, doctor }: Signs): Verdict {
  const { place } = waiting
  if (!isOverdue(waiting)) return 'on its way'
  if (place.kind === 'leftover') {
    const names = (text: string): boolean => text.split(/[^\w.-]+|\.(?!\S)/).includes(place.resource)
    return doctor?.code === 1 && doctor.problems.some(names) ? 'doctor' : 'unnoticed'
  }
  const owner = 'consumerName' in place ? place.consumerName : undefined
  const leadsThere = ({ section, consumerName }: Alarm): boolean =>
    consumerName === owner && PROMISES[place.kind].sections.includes(section)
  return ringing.some(leadsThere) ? 'alarm' : 'unnoticed'
}

export function describePlace(place: Place): string {
  if (place.kind === 'table') return 'in the table'
  if (place.kind === 'bus') return 'between the bus and its queue'
  return `in the ${place.kind} ${place.kind === 'leftover' ? place.resource : `of ${place.consumerName}`}`
}

export function describeAlarm({ section, consumerName }: Alarm): string {
  return consumerName === undefined ? section : `${section} of ${consumerName}`
}

/** A delivery is one event for one consumer. */
export interface ChangesResult {
  readonly committed: number
  readonly deployments: number
  readonly switchOffs: number
  readonly byAlarm: number
  readonly byDoctor: number
  readonly unnoticed: number
  readonly falseAlarms: number
  readonly fixes: number
  readonly unhandled: number
  readonly underBothNames: number
  readonly repeats: number
}

export interface ChangesReport {
  readonly result: ChangesResult
  /** One line for each problem. Empty if the goal held. */
  readonly problems: readonly string[]
}

export type Effects = Readonly<Record<ConsumerName, readonly Effect[]>>

export interface Ending extends Pick<ChangesResult, 'committed' | 'deployments' | 'switchOffs' | 'fixes'> {
  readonly waiting: readonly Waiting[]
  readonly effects: Effects
  /** The problems that `doctor` still finds. */
  readonly findings: readonly string[]
}

/** Judges the run at many moments. One bad moment fails it, even if an alarm rings later. */
export class Judge {
  /** For each verdict, the deliveries that ever got it. */
  readonly #verdicts: Record<Verdict, Map<string, Waiting>> = {
    'on its way': new Map(),
    alarm: new Map(),
    doctor: new Map(),
    unnoticed: new Map(),
  }
  readonly #falseAlarms = new Set<string>()
  /** The deliveries that may have a second effect. */
  readonly #underBothNames = new Set<string>()

  /**
   * A renamed consumer's inbox can only be copied after the deployment. So an event may run once under each name, but
   * only if both runs are within that deployment.
   */
  deployed(before: Effects, after: Effects): void {
    for (const name of CONSUMERS) {
      const earlier = byEvent(before[name])
      for (const [eventId, runs] of byEvent(after[name]))
        if (!earlier.has(eventId) && new Set(runs.map(({ consumerName }) => consumerName)).size === 2)
          this.#underBothNames.add(`${name} ${eventId}`)
    }
  }

  judge(waiting: readonly Waiting[], signs: Signs): void {
    for (const one of waiting)
      this.#verdicts[verdictOf(one, signs)].set(`${one.consumer} ${one.eventId}`, one)
  }

  /** @param when completes the sentence "The alarm rang" */
  blame(alarms: readonly Alarm[], when: string): void {
    for (const alarm of alarms) this.#falseAlarms.add(`The alarm ${describeAlarm(alarm)} rang ${when}`)
  }

  report({ waiting, effects, findings, ...counts }: Ending, expectedEvents: number): ChangesReport {
    const { alarm, doctor, unnoticed } = this.#verdicts
    const repeats = CONSUMERS.map((name) => {
      const extra = [...byEvent(effects[name])].flatMap(([eventId, runs]) =>
        runs.slice(this.#underBothNames.has(`${name} ${eventId}`) ? 2 : 1),
      )
      return [name, extra.map(({ eventId }) => eventId)] as const
    })
    return {
      result: {
        ...counts,
        byAlarm: alarm.size,
        byDoctor: doctor.size,
        unnoticed: unnoticed.size,
        falseAlarms: this.#falseAlarms.size,
        unhandled: waiting.length,
        underBothNames: this.#underBothNames.size,
        repeats: repeats.flatMap(([, ids]) => ids).length,
      },
      problems: [
        ...describeWaiting('waited unnoticed', [...unnoticed.values()]),
        ...this.#falseAlarms,
        ...describeWaiting('stayed unhandled', waiting),
        ...repeats.flatMap(([name, ids]) => describeProblem(`took effect again in ${name}`, ids)),
        ...findings.map((finding) => `doctor still finds a problem: ${finding}`),
        ...countMismatch('events committed for the changes', counts.committed, expectedEvents),
      ],
    }
  }
}

function byEvent(effects: readonly Effect[]): Map<string, Effect[]> {
  return Map.groupBy(effects, ({ eventId }) => eventId)
}

function describeWaiting(what: string, waiting: readonly Waiting[]): string[] {
  const groups = Map.groupBy(
    waiting,
    ({ consumer, place }) => `for ${consumer} ${what} ${describePlace(place)}`,
  )
  return [...groups].flatMap(([text, group]) =>
    describeProblem(
      text,
      group.map(({ eventId }) => eventId),
    ),
  )
}
