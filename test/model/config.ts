import { DROP, TRANSITIONS, type Transition, type TransitionName } from '../../lib/store/transitions.js'

export type StepName = TransitionName | 'drop'

/** The workers' transitions, and the operator's. */
export const STEPS: Readonly<Record<StepName, Transition>> = { ...TRANSITIONS, drop: DROP }

/** What may go wrong; each occurrence costs one of the run's `faults`. */
export type Fault =
  | 'relayCrash'
  | 'sweeperCrash'
  /** EventBridge accepts a call, its answer gets lost. */
  | 'answerLost'
  | 'outage'
  | 'throttled'
  | 'recordFails'
  | 'postponed'
  | 'rejected'
  | 'markFails'
  /** Any other write to the table fails, or a claim's answer gets lost. */
  | 'tableFails'
  /** A write is made, but its answer gets lost, and that of the read that asks for it, too. */
  | 'tableAnswerLost'
  | 'queueFails'
  | 'leaseLapses'
  /** The mapping gives a record up, by age or attempts. */
  | 'mappingGivesUp'
  | 'mappingDisabled'
  | 'mappingUpdating'
  | 'busDeleted'
  | 'archiveOff'
  /** SQS delivers a message twice. */
  | 'messageTwice'

/** `bad` is always rejected, `poison` always fails while others pass. */
export type EventKind = 'good' | 'bad' | 'poison'

export interface ModelEvent {
  readonly aggregate: number
  readonly kind: EventKind
  readonly scheduled?: true
}

export interface ModelConfig {
  readonly events: readonly ModelEvent[]
  /** Events committed together, in this order. */
  readonly transactions: readonly (readonly number[])[]
  /** The order of the records in the stream. */
  readonly log: readonly number[]
  readonly relays: number
  readonly sweepers: number
  readonly faults: number
  readonly kinds: readonly Fault[]
  readonly redrives: number
  /** People may drop dead letters. */
  readonly drops: boolean
  readonly archive: boolean
  /** Published rows are deleted in the end. Without it they stay, which keeps runs small. */
  readonly ttl: boolean
  readonly protocol: Protocol
  readonly transitions: Readonly<Record<StepName, Transition>>
  /** Whether duplicates may also come from two workers that hold an event at once. */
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

/** One relay, one sweeper, no faults, the code's transitions and the protocol as it is meant. */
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
    ttl: false,
    transitions: STEPS,
    overlapsAllowed: true,
    ...settings,
    protocol: { ...PROTOCOL, ...protocol },
  }
}

/** What the workers do beside their conditional writes; each switch off is a mistake that the model must find. */
export interface Protocol {
  /** The relay asks the table who owns a row before it sends it. */
  readonly looksUp: boolean
  /** An event that has an earlier one of its aggregate with the sweeper is handed over behind it. */
  readonly followsAlong: boolean
  /** The sweeper sends the later events of an aggregate though an earlier one failed by itself. */
  readonly sweeperSendsFollowers: boolean
  /** If a call of one entry fails, the health check tells an outage from a fault of the entry. */
  readonly healthChecks: boolean
  /** The bus is checked again before a call, so that no check is older than a minute. */
  readonly checksBusAgain: boolean
  /** The sweeper claims only what the consistent read shows still due. */
  readonly checksDue: boolean
  /** The sweeper takes fresh rows only when no relay can still have them. */
  readonly keepsGrace: boolean
  /** The grace falls only when no invocation of the relay can be left over. */
  readonly waitsForQuiet: boolean
  /** A mapping that is being updated counts as disabled. */
  readonly updatingIsDisabled: boolean
  /** Every fence is different from every other one. */
  readonly fencesDiffer: boolean
  /** Row first, then the notice. */
  readonly rowDiesFirst: boolean
  readonly sweeperSendsNotices: boolean
  /** Only a published row has a TTL. */
  readonly expiresPublishedOnly: boolean
}

export const PROTOCOL: Protocol = {
  looksUp: true,
  followsAlong: true,
  sweeperSendsFollowers: true,
  healthChecks: true,
  checksBusAgain: true,
  checksDue: true,
  keepsGrace: true,
  waitsForQuiet: true,
  updatingIsDisabled: false,
  fencesDiffer: true,
  rowDiesFirst: true,
  sweeperSendsNotices: true,
  expiresPublishedOnly: true,
}
