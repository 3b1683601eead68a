import {
  DROP,
  DROP_SCHEDULED,
  TRANSITIONS,
  type Transition,
  type TransitionName,
} from '../../lib/store/transitions.js'

export type AnyTransitionName = TransitionName | 'drop' | 'dropScheduled'

/** The workers' transitions, plus the operator's drops. */
export const ALL_TRANSITIONS: Readonly<Record<AnyTransitionName, Transition>> = {
  ...TRANSITIONS,
  drop: DROP,
  dropScheduled: DROP_SCHEDULED,
}

/** What can go wrong. Each occurrence uses up one of the run's `faults`. */
export type Fault =
  | 'relayCrash'
  | 'sweeperCrash'
  /** EventBridge accepts a call, but its response is lost. */
  | 'responseLost'
  | 'outage'
  | 'throttled'
  | 'attemptFails'
  | 'postponed'
  | 'rejected'
  | 'markFails'
  /** Any other write to the table fails, or a claim's response is lost. */
  | 'tableFails'
  /** A write succeeds, but its response is lost, and so is the response to the read that checks it. */
  | 'tableResponseLost'
  | 'queueFails'
  | 'leaseExpires'
  /** The event source mapping discards a record that is too old or has failed too often. */
  | 'mappingGivesUp'
  | 'mappingDisabled'
  | 'mappingUpdating'
  | 'busDeleted'
  | 'archiveOff'
  /** SQS delivers a message twice. */
  | 'messageTwice'

/** A `bad` event is always rejected. A `poison` event always fails while others succeed. */
export type EventKind = 'good' | 'bad' | 'poison'

export interface ModelEvent {
  readonly aggregate: number
  readonly kind: EventKind
  readonly scheduled?: true
}

export interface ModelConfig {
  readonly events: readonly ModelEvent[]
  /** The transactions in commit order, each as a list of indexes into `events`. */
  readonly transactions: readonly (readonly number[])[]
  /** The order of the records in the stream. */
  readonly log: readonly number[]
  readonly relays: number
  readonly sweepers: number
  readonly faults: number
  readonly kinds: readonly Fault[]
  readonly redrives: number
  /** Whether operators may drop dead letters and scheduled events. */
  readonly drops: boolean
  readonly archive: boolean
  /** Whether a published row stays in the index without an archive. The sweeper may take it out, as after a rollback. */
  readonly verifier: boolean
  /** Whether TTL deletes published rows. Leaving them in the table keeps a run small. */
  readonly ttl: boolean
  readonly protocol: Protocol
  readonly transitions: Readonly<Record<AnyTransitionName, Transition>>
  /** Whether a duplicate is allowed when two workers have the same event in flight. */
  readonly overlapsAllowed: boolean
}

export type Settings = Partial<Omit<ModelConfig, 'protocol'>> & { readonly protocol?: Partial<Protocol> }

const GOOD: ModelEvent = { aggregate: 0, kind: 'good' }
export const ONE_EVENT = { events: [GOOD], transactions: [[0]], log: [0] } as const satisfies Settings
export const TWO_EVENTS = {
  events: [GOOD, GOOD],
  transactions: [[0], [1]],
  log: [0, 1],
} as const satisfies Settings

/** The defaults are one event, one relay, one sweeper, no faults, and the real transitions and protocol. */
export function modelConfig({ protocol, ...settings }: Settings): ModelConfig {
  return {
    ...ONE_EVENT,
    relays: 1,
    sweepers: 1,
    faults: 0,
    kinds: [],
    redrives: 0,
    drops: false,
    archive: false,
    verifier: false,
    ttl: false,
    transitions: ALL_TRANSITIONS,
    overlapsAllowed: true,
    ...settings,
    protocol: { ...PROTOCOL, ...protocol },
  }
}

/** The rules that workers follow in addition to their conditional writes. A mutation changes one to plant a bug. */
export interface Protocol {
  /** The relay looks up a row's owner before it sends the event. */
  readonly looksUp: boolean
  /** If the sweeper has an earlier event of the aggregate, the relay hands the later ones over too. */
  readonly queuesBehind: boolean
  /** The sweeper sends an aggregate's later events even if an earlier one failed. */
  readonly sweeperSendsFollowers: boolean
  /** When a call with one entry fails, a health check decides whether the cause is an outage or the event. */
  readonly healthChecks: boolean
  /** The bus is checked again before a call if the last check is more than a minute old. */
  readonly checksBusAgain: boolean
  /** The sweeper only claims rows that are still due in a consistent read. */
  readonly checksDue: boolean
  /** The sweeper only takes new rows after the grace period, when no relay can still have them. */
  readonly waitsForGrace: boolean
  /** The grace period is only shortened when no relay invocation can still be running. */
  readonly waitsForIdleRelays: boolean
  /** A mapping that is being updated counts as disabled. */
  readonly updatingIsDisabled: boolean
  /** A row never gets the same fence twice. */
  readonly fencesDiffer: boolean
  /** The row is marked DEAD before its notice is sent. */
  readonly rowDiesFirst: boolean
  readonly sweeperSendsNotices: boolean
  /** Only a published row has a TTL. */
  readonly expiresPublishedOnly: boolean
}

const PROTOCOL: Protocol = {
  looksUp: true,
  queuesBehind: true,
  sweeperSendsFollowers: true,
  healthChecks: true,
  checksBusAgain: true,
  checksDue: true,
  waitsForGrace: true,
  waitsForIdleRelays: true,
  updatingIsDisabled: false,
  fencesDiffer: true,
  rowDiesFirst: true,
  sweeperSendsNotices: true,
  expiresPublishedOnly: true,
}
