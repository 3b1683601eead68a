// Reads what `announceSubscriptions` has put into the sweeper's variables: the subscriptions that the outbox's app has in
// its other stacks. Those stacks are deployed later, so the outbox's stack is the first to show that a release has begun.

import { ENVIRONMENT } from '../../../../lib/environment.js'
import { consumerOfMark, marksOf, subscriptionMark } from '../../../../lib/subscribed-variable.js'
import type { Timeline } from './subscription-periods.js'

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

/** A subscription that the outbox's stack has announced, and that no consumer's stack has deployed. */
export interface AwaitedRelease {
  /** Milliseconds since the epoch. */
  readonly releasedAt: number
}

/** Includes the consumers that don't exist yet, and those whose stack is not in the timeline. */
export function listAwaitedReleases({
  changes,
  sweeper,
}: Pick<Timeline, 'changes' | 'sweeper'>): AwaitedRelease[] {
  const deployed = new Map<string, string>()
  let announced: readonly string[] = []
  let awaited: { readonly mark: string; readonly releasedAt: number }[] = []
  for (const { physicalId, status, variables, deployment, wasRolledBack } of changes) {
    if (wasRolledBack) continue
    if (status.startsWith('DELETE_')) deployed.delete(physicalId)
    if (variables === undefined || status.startsWith('DELETE_')) continue
    const name = variables[ENVIRONMENT.consumerName]
    if (physicalId === sweeper) {
      const marks = listMarks(variables)
      awaited = marks.flatMap((mark) => {
        if (announced.includes(mark)) return awaited.filter((one) => one.mark === mark)
        const earlier = awaited.find((one) => consumerOfMark(one.mark) === consumerOfMark(mark))
        return { mark, releasedAt: earlier?.releasedAt ?? deployment.startedAt }
      })
      announced = marks
    } else if (name !== undefined)
      deployed.set(physicalId, subscriptionMark(name, variables[ENVIRONMENT.subscribed]))
    const live = new Set(deployed.values())
    awaited = awaited.filter(({ mark }) => !live.has(mark))
  }
  return awaited.map(({ releasedAt }) => ({ releasedAt }))
}

function listMarks(sweeper: Variables): string[] {
  return [...new Set(sweeper[ENVIRONMENT.announced]?.split('.'))].filter(Boolean)
}
