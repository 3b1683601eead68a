import { Duration } from 'aws-cdk-lib'
import { seededRandom, shuffle } from '../../../local/cloud/time/seeded-random.js'
import type { Shape } from '../consumers.js'
import type { ChaosOptions } from '../options.js'
import { CONSUMERS, type ConsumerName } from '../protocol.js'

/** A careless change of one consumer. It is deployed while the consumer has waiting events and dead letters. */
export interface Deployment {
  readonly kind: 'deployment'
  readonly name: string
  readonly suits: readonly ConsumerName[]
  readonly change: (consumer: ConsumerName) => Shape
  /** A second deployment takes the change back, before the operator starts. */
  readonly isUndone?: true
}

/** Something that stops one consumer, and is then forgotten. */
export interface SwitchOff {
  readonly kind: 'switch-off'
  readonly name: (typeof SWITCH_OFFS)[number]
}

export type Incident = Deployment | SwitchOff

const DEPLOYMENTS: readonly Omit<Deployment, 'kind'>[] = [
  { name: 'fifo on', suits: ['Standard', 'Outside'], change: () => ({ fifo: true }) },
  { name: 'renamed', suits: CONSUMERS, change: (name) => ({ id: `New${name}`, consumerName: `New${name}` }) },
  { name: 'moved', suits: ['Hold'], change: (name) => ({ id: `Moved${name}` }) },
  // `Hold` would wait in vain for the events that it missed while it was removed.
  {
    name: 'removed',
    suits: ['Standard', 'Fifo', 'Outside'],
    change: () => ({ isRemoved: true }),
    isUndone: true,
  },
  { name: 'longer timeout', suits: ['Hold'], change: () => ({ timeout: Duration.minutes(5) }) },
]

const SWITCH_OFFS = [
  'mapping disabled',
  'concurrency 0',
  'paused',
  'dependency down',
  'disconnected',
] as const

export interface Round {
  /** They happen at the same time. A consumer without one must raise no alarm. */
  readonly incidents: ReadonlyMap<ConsumerName, Incident>
  readonly isDeliveryPaused: boolean
  /** For how long nobody reacts, after the longest promised time is over. */
  readonly extraMinutes: number
}

/** Three rounds have room for every incident. A short run has only the first ones. */
const ROUNDS = 3
const EVENTS_PER_ROUND = 20
const EXTRA_MINUTES = [10, 20, 30] as const

export function planRounds({ events, seed }: ChaosOptions): Round[] {
  const random = seededRandom(seed)
  const incidents: Incident[] = [
    ...DEPLOYMENTS.map((deployment) => ({ kind: 'deployment' as const, ...deployment })),
    ...SWITCH_OFFS.map((name) => ({ kind: 'switch-off' as const, name })),
  ]
  const slots = Array.from({ length: ROUNDS * CONSUMERS.length }, (_, place) => incidents[place])
  let dealt = deal(shuffle(slots, random))
  while (!dealt.every(isPossible)) dealt = deal(shuffle(slots, random))
  const paused = Math.floor(random() * ROUNDS)
  const extra = shuffle(EXTRA_MINUTES, random)
  return dealt.slice(0, Math.ceil(events / EVENTS_PER_ROUND)).map((ofRound, round) => ({
    incidents: ofRound,
    isDeliveryPaused: round === paused,
    extraMinutes: extra[round] ?? EXTRA_MINUTES[0],
  }))
}

function deal(slots: readonly (Incident | undefined)[]): Round['incidents'][] {
  return Array.from({ length: ROUNDS }, (_, round) => {
    const entries = CONSUMERS.flatMap((name, place) => {
      const incident = slots[round * CONSUMERS.length + place]
      return incident === undefined ? [] : [[name, incident] as const]
    })
    return new Map(entries)
  })
}

/** Each round has both kinds of incident. */
function isPossible(incidents: Round['incidents']): boolean {
  const kinds = new Set([...incidents.values()].map(({ kind }) => kind))
  return (
    kinds.size === 2 && [...incidents].every(([name, one]) => !('suits' in one) || one.suits.includes(name))
  )
}
