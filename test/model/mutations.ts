import type { RowAttribute, Transition } from '../../lib/store/transitions.js'
import { INVARIANT, type Invariant } from '../support/invariants.js'
import {
  ALL_TRANSITIONS,
  type AnyTransitionName,
  type Fault,
  ONE_EVENT,
  type Settings,
  TWO_EVENTS,
} from './config.js'

type Transitions = Readonly<Record<AnyTransitionName, Transition>>

/** A deliberate bug in the transitions or the protocol, and the invariant that must catch it. */
export interface Mutation {
  readonly settings: Settings
  readonly breaks: Invariant
}

/** Returns the transitions, with the condition on `attribute` removed from the named ones. */
export function withoutClause(attribute: RowAttribute, ...names: readonly AnyTransitionName[]): Transitions {
  return changed(names, ({ when, ...rest }) => ({
    ...rest,
    when: when.filter((clause) => clause.attribute !== attribute),
  }))
}

/** Returns the transitions, with the named one no longer removing `attribute`. */
function withoutRemove(attribute: RowAttribute, name: AnyTransitionName): Transitions {
  return changed([name], ({ remove = [], ...rest }) => ({
    ...rest,
    remove: remove.filter((removed) => removed !== attribute),
  }))
}

function unconditional(name: AnyTransitionName): Transitions {
  return changed([name], (transition) => ({ ...transition, when: [] }))
}

function changed(
  names: readonly AnyTransitionName[],
  change: (transition: Transition) => Transition,
): Transitions {
  const entries = names.map((name) => {
    const mutant = change(ALL_TRANSITIONS[name])
    if (JSON.stringify(mutant) === JSON.stringify(ALL_TRANSITIONS[name]))
      throw new TypeError(`The mutation changes nothing in \`${name}\``)
    return [name, mutant] as const
  })
  return { ...ALL_TRANSITIONS, ...Object.fromEntries(entries) }
}

const TWO_SWEEPERS = { ...ONE_EVENT, sweepers: 2 } as const
const FAILURES: readonly Fault[] = ['leaseExpires', 'attemptFails', 'postponed', 'outage', 'rejected']
const OUTCOME_WRITES: readonly AnyTransitionName[] = ['release', 'handOver', 'handOverFailed', 'die']

const DROPS: Settings = { ...ONE_EVENT, drops: true, redrives: 2, faults: 2, kinds: ['rejected'] }

export const MUTATIONS: Readonly<Record<string, Mutation>> = {
  'a drop does not check `diedAt`': {
    settings: { ...DROPS, transitions: withoutClause('diedAt', 'drop') },
    breaks: INVARIANT.droppedAsSeen,
  },
  'a drop does not wait for the notice': {
    settings: { ...DROPS, transitions: withoutClause('shard', 'drop') },
    breaks: INVARIANT.droppedAfterNotice,
  },
  'dropping a scheduled event does not check its owner': {
    settings: {
      ...DROPS,
      events: [{ aggregate: 0, kind: 'good', scheduled: true }],
      log: [],
      transitions: withoutClause('shard', 'dropScheduled'),
    },
    breaks: INVARIANT.droppedUnsent,
  },
  'no write checks the fence': {
    settings: {
      ...TWO_SWEEPERS,
      faults: 3,
      kinds: FAILURES,
      transitions: withoutClause('due', 'claim', ...OUTCOME_WRITES),
    },
    breaks: INVARIANT.leaseStolen,
  },
  'writing an outcome does not check the fence': {
    settings: {
      ...TWO_SWEEPERS,
      faults: 3,
      kinds: FAILURES,
      transitions: withoutClause('due', ...OUTCOME_WRITES),
    },
    breaks: INVARIANT.fence,
  },
  'a claim does not check the fence': {
    settings: {
      ...TWO_SWEEPERS,
      faults: 1,
      kinds: ['attemptFails', 'outage'],
      transitions: withoutClause('due', 'claim'),
    },
    breaks: INVARIANT.leaseStolen,
  },
  'a claim does not check the status': {
    settings: {
      ...TWO_SWEEPERS,
      faults: 2,
      kinds: ['attemptFails', 'leaseExpires'],
      transitions: withoutClause('status', 'claim'),
    },
    breaks: INVARIANT.ownerFitsStatus,
  },
  'the relay does not look up its rows': {
    settings: {
      ...TWO_EVENTS,
      faults: 1,
      kinds: ['outage', 'throttled', 'relayCrash'],
      protocol: { looksUp: false },
      overlapsAllowed: false,
    },
    breaks: INVARIANT.duplicates,
  },
  'a redrive does not check `diedAt`': {
    settings: {
      ...ONE_EVENT,
      faults: 2,
      redrives: 2,
      kinds: ['rejected', 'messageTwice'],
      transitions: withoutClause('diedAt', 'redrive'),
    },
    breaks: INVARIANT.oneRedelivery,
  },
  'a redrive does not check the status': {
    settings: {
      ...ONE_EVENT,
      faults: 2,
      redrives: 2,
      ttl: true,
      kinds: ['rejected', 'messageTwice', 'responseLost', 'attemptFails'],
      transitions: withoutClause('status', 'redrive'),
    },
    breaks: INVARIANT.oneRedelivery,
  },
  'the notice is sent before the row is DEAD': {
    settings: { ...ONE_EVENT, relays: 2, faults: 1, kinds: ['rejected'], protocol: { rowDiesFirst: false } },
    breaks: INVARIANT.noticeOwedOrSent,
  },
  'recording a notice does not check `diedAt`': {
    settings: {
      ...TWO_SWEEPERS,
      faults: 3,
      redrives: 2,
      kinds: ['rejected', 'sweeperCrash', 'queueFails', 'messageTwice', 'relayCrash'],
      transitions: withoutClause('diedAt', 'noticeSent'),
    },
    breaks: INVARIANT.noticeOwedOrSent,
  },
  'marking a row PUBLISHED has no condition': {
    settings: { ...ONE_EVENT, relays: 2, ttl: true, transitions: unconditional('publish') },
    breaks: INVARIANT.noCreation,
  },
  'the TTL is written without a condition': {
    settings: {
      ...TWO_SWEEPERS,
      faults: 1,
      archive: true,
      ttl: true,
      kinds: ['archiveOff'],
      transitions: unconditional('expire'),
    },
    breaks: INVARIANT.noCreation,
  },
  'the claim has no condition and makes every row pending': {
    settings: {
      ...ONE_EVENT,
      relays: 2,
      faults: 1,
      kinds: ['attemptFails'],
      transitions: changed(['claim'], (claim) => ({
        ...claim,
        set: { ...claim.set, status: { literal: 'PENDING' } },
        when: [],
      })),
    },
    breaks: INVARIANT.publishedStays,
  },
  'a published row stays in the index': {
    settings: { ...ONE_EVENT, transitions: withoutRemove('shard', 'publish') },
    breaks: INVARIANT.ownerFitsStatus,
  },
  'the sweeper does not send missing notices': {
    settings: {
      ...ONE_EVENT,
      faults: 2,
      kinds: ['rejected', 'relayCrash'],
      protocol: { sweeperSendsNotices: false },
    },
    breaks: INVARIANT.liveness,
  },
  'a row gets its TTL when it is created': {
    settings: { ...ONE_EVENT, faults: 1, kinds: ['rejected'], protocol: { expiresPublishedOnly: false } },
    breaks: INVARIANT.deletedPublished,
  },
  'a redrive keeps the attempts': {
    settings: {
      ...ONE_EVENT,
      faults: 4,
      redrives: 1,
      kinds: ['attemptFails'],
      transitions: withoutRemove('attempts', 'redrive'),
    },
    breaks: INVARIANT.attemptsReset,
  },
  'the sweeper claims rows that are not due': {
    settings: { ...TWO_SWEEPERS, faults: 1, kinds: ['attemptFails'], protocol: { checksDue: false } },
    breaks: INVARIANT.leaseStolen,
  },
  'a row can get the same fence twice': {
    settings: {
      ...TWO_SWEEPERS,
      faults: 4,
      kinds: ['leaseExpires', 'outage', 'attemptFails'],
      protocol: { fencesDiffer: false },
    },
    breaks: INVARIANT.leaseStolen,
  },
  'there is no health check': {
    settings: { ...ONE_EVENT, events: [{ aggregate: 0, kind: 'poison' }], protocol: { healthChecks: false } },
    breaks: INVARIANT.liveness,
  },
  'the bus is checked only once': {
    settings: { ...ONE_EVENT, faults: 1, kinds: ['busDeleted'], protocol: { checksBusAgain: false } },
    breaks: INVARIANT.busSeen,
  },
  'the sweeper does not wait for the grace period': {
    settings: { ...ONE_EVENT, protocol: { waitsForGrace: false }, overlapsAllowed: false },
    breaks: INVARIANT.duplicates,
  },
}
