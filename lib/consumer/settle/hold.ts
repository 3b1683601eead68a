import type { HeldCopies } from '../inbox/held-copies.js'
import type { ConsumerQueue } from '../message/consumer-queue.js'
import type { ReceivedMessage } from '../message/message.js'
import type { ConsumedEvent } from '../message/subscription.js'
import { type Attempt, exits, type Fate, type Services } from './attempt.js'
import { copyValidity, type HoldSchedule, holdWait, type Waiting } from './hold-schedule.js'
import type { Retries } from './retries.js'

export interface Early {
  readonly kind: 'early'
  readonly missing: readonly string[]
  readonly movedAt?: number
  readonly event?: ConsumedEvent
}

export interface Hold extends HoldSchedule {
  readonly queue: ConsumerQueue
  readonly queueUrl?: string
  /** @default - a held event waits until its message comes again */
  readonly copies?: HeldCopies
  /** Called for each delivery that has to wait. */
  readonly onHeld?: (received: ReceivedMessage, missing: readonly string[]) => void
}

type HoldParts = Services & { readonly retries?: Retries }

/** Makes an early message wait and stores its copy, or gives up on the gap. */
export async function holdBack(hold: Hold, attempt: Attempt, early: Early, parts: HoldParts): Promise<Fate> {
  const { report, clock, retries } = parts
  const { received, invocation, current, about } = attempt
  const { missing, movedAt, event } = early
  const { copies } = hold
  const { metadata } = about
  const exit = exits(hold.queue, clock, copies)
  const stoodStillSince = Math.max(current.firstReceivedAt, movedAt ?? 0)
  report.waitingFor(missing, Math.max(0, clock.now() - stoodStillSince) / 1000, about)
  try {
    const waiting = await waitingOf(hold, attempt, parts, movedAt)
    let wait = holdWait(hold, waiting)
    // An aggregate whose next event has a copy is about to advance, however long it has stood still.
    if (
      wait === undefined &&
      copies &&
      metadata &&
      (await invocation.beforeResponse(() => copies.next(metadata)))
    )
      wait = holdWait(hold, { ...waiting, secondsSinceMove: 0 })
    if (wait === undefined) {
      await exit.deadLetter(attempt, 'GapNotFilled', missing)
      report.gapNotFilled(missing, about)
      return 'dead'
    }
    const validity = copyValidity(hold, waiting, wait, clock.now())
    await exit.postpone(attempt, wait)
    hold.onHeld?.(received, missing)
    report.held()
    if (copies && metadata)
      await invocation
        .beforeResponse(async () => {
          await copies.keep(metadata, received.record, current.attempt, validity)
          await retries?.forgive(attempt)
        })
        .catch((error) => report.copyFailed(error, about))
  } catch (error) {
    invocation.waitFor(report.failed(error, { ...about, event }))
  }
  return 'waits'
}

async function waitingOf(
  hold: Hold,
  { current: receipt, invocation, about }: Attempt,
  { report, clock, retries }: HoldParts,
  movedAt = Number.NEGATIVE_INFINITY,
): Promise<Waiting> {
  const secondsSinceMove = (clock.now() - movedAt) / 1000
  if (retries !== undefined) return { receipt, secondsSinceMove, limits: retries.schedule, hasRetry: true }
  // The limits only matter once a move has extended the deadline.
  const read = secondsSinceMove < receipt.secondsSinceFirstReceive ? hold.queue.limits : undefined
  const limits =
    read && (await invocation.beforeResponse(read).catch((error) => void report.limitsUnknown(error, about)))
  return { receipt, secondsSinceMove, limits, hasRetry: false }
}
