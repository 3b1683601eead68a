// Reads what `announceSubscriptions` has put into the sweeper's variables: the subscriptions that the outbox's app has in
// its other stacks. Those stacks are deployed later, so the outbox's stack is the first to show that a release has begun.

import { ENVIRONMENT } from '../../../../lib/environment.js'
import { marksOf, subscriptionMark } from '../../../../lib/subscribed-variable.js'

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
