// Reads what `announceSubscriptions` has put into the sweeper's variables: the subscriptions that the outbox's app has in
// its other stacks. Those stacks are deployed later, so the outbox's stack is the first to show that a release has begun.

import { ENVIRONMENT } from '../../../../lib/environment.js'
import { consumerOfMark, marksOf, subscriptionMark } from '../../../../lib/subscribed-variable.js'
import { type Change, isRolledBack } from './stack-history.js'

type Variables = Readonly<Record<string, string>>

/** Follows one consumer through the deployments, oldest first. */
export class Announcements {
  /** Since when the outbox's stack has been ahead of the consumer's. Milliseconds since the epoch. */
  aheadSince?: number
  readonly #name: string
  #marks: readonly string[] = []

  constructor(consumerName: string) {
    this.#name = consumerName
  }

  /** Takes the variables of the sweeper and of the consumer's function, as a deployment has left them. */
  addDeployment(startedAt: number, sweeper: Variables = {}, handler?: Variables): void {
    const marks = marksOf(this.#name, sweeper[ENVIRONMENT.announced])
    const deployed = handler && subscriptionMark(this.#name, handler[ENVIRONMENT.subscribed])
    if (marks.length === 0 || marks.some((mark) => mark === deployed)) this.aheadSince = undefined
    // The marks also differ if the consumer's stack was deployed first.
    else if (marks.some((mark) => !this.#marks.includes(mark))) this.aheadSince ??= startedAt
    this.#marks = marks
  }
}

/** Times are milliseconds since the epoch. */
export interface ReleaseStart {
  readonly releasedAt: number
  /** When the release was tried before, and reverted. The rows of those times don't make a type flow. */
  readonly attempts?: readonly Revert[]
}

/** From the start of the deployment that announced a mark, to the end of the one that went back to an earlier state. */
export interface Revert {
  readonly from: number
  readonly to: number
  readonly mark: string
}

/** The part of a timeline that shows the announcements, and what became of them. */
interface History {
  /** Those of all stacks, oldest first. */
  readonly changes: readonly (Change & { readonly wasRolledBack: boolean })[]
  /** The sweeper's physical ID. */
  readonly sweeper?: string
  readonly reverts: readonly Revert[]
}

/** @param changes those of the outbox's stack, newest first */
export function listReverts(changes: readonly Change[], sweeper: string | undefined): Revert[] {
  const reverts: Revert[] = []
  const statesByConsumer = new Map<string, { readonly marks: string[]; readonly from: number }[]>()
  for (const { physicalId, variables, deployment } of changes.toReversed()) {
    if (physicalId !== sweeper || variables === undefined || isRolledBack(deployment)) continue
    const { startedAt: from, endedAt: to = Number.POSITIVE_INFINITY } = deployment
    const today = Map.groupBy(listMarks(variables).sort(), consumerOfMark)
    for (const consumer of new Set([...statesByConsumer.keys(), ...today.keys()])) {
      const marks = today.get(consumer) ?? []
      const states = statesByConsumer.get(consumer) ?? [{ marks: [], from }]
      const same = states.findIndex((state) => state.marks.join() === marks.join())
      if (same < 0) states.push({ marks, from })
      else
        for (const left of states.splice(same + 1))
          reverts.push(...left.marks.map((mark) => ({ mark, from: left.from, to })))
      statesByConsumer.set(consumer, states)
    }
  }
  return reverts
}

/** The consumer's reverted releases that had this subscription, or that never reached its stack. */
export function listAttempts({ changes, reverts }: History, mark: string, releasedAt: number): Revert[] {
  const wasDeployed = (other: string): boolean =>
    changes.some(({ variables, wasRolledBack }) => !wasRolledBack && markOf(variables) === other)
  return reverts
    .filter((one) => one.to <= releasedAt && consumerOfMark(one.mark) === consumerOfMark(mark))
    .filter((one) => one.mark === mark || !wasDeployed(one.mark))
}

/**
 * The subscriptions that the outbox's stack has announced, and that no consumer's stack has deployed. That includes the
 * consumers that don't exist yet, and those whose stack is not in the timeline.
 */
export function listAwaitedReleases(timeline: History): ReleaseStart[] {
  const { changes, sweeper } = timeline
  const deployed = new Map<string, string | undefined>()
  let announced: readonly string[] = []
  let awaited: { readonly mark: string; readonly releasedAt: number }[] = []
  for (const { physicalId, status, variables, deployment, wasRolledBack } of changes) {
    if (wasRolledBack) continue
    if (status.startsWith('DELETE_')) deployed.delete(physicalId)
    if (variables === undefined || status.startsWith('DELETE_')) continue
    if (physicalId === sweeper) {
      const marks = listMarks(variables)
      awaited = marks.flatMap((mark) => {
        if (announced.includes(mark)) return awaited.filter((one) => one.mark === mark)
        const earlier = awaited.find((one) => consumerOfMark(one.mark) === consumerOfMark(mark))
        return { mark, releasedAt: earlier?.releasedAt ?? deployment.startedAt }
      })
      announced = marks
    } else deployed.set(physicalId, markOf(variables))
    const live = new Set(deployed.values())
    awaited = awaited.filter(({ mark }) => !live.has(mark))
  }
  return awaited.map(({ mark, releasedAt }) => ({
    releasedAt,
    attempts: listAttempts(timeline, mark, releasedAt),
  }))
}

/** Undefined unless these are the variables of a consumer's function. */
export function markOf(handler: Variables = {}): string | undefined {
  const name = handler[ENVIRONMENT.consumerName]
  return name && subscriptionMark(name, handler[ENVIRONMENT.subscribed])
}

function listMarks(sweeper: Variables): string[] {
  return [...new Set(sweeper[ENVIRONMENT.announced]?.split('.'))].filter(Boolean)
}
