import type { BatchFailer } from './fail-batch.js'
import { PermanentError } from './handler-errors.js'
import type { Invocation } from './invocation.js'
import { isFifo, type QueueRecord, type ReceivedMessage, receiptOf } from './message.js'
import { crashWait, mustMakeWay, secondsLeftToTry } from './retry.js'
import type { TransactionalInbox } from './transactional-inbox.js'
import type { Problem, UnhandledParts } from './unhandled.js'

type GuardParts = UnhandledParts & { readonly inbox?: TransactionalInbox; readonly batchFailer?: BatchFailer }

/** One crash proves little, because the process can die for other reasons. */
const MAX_LATE_CRASHES = 5

/**
 * A crash sends no response, so the whole batch would come again together, and crash again. With `retry`, the consumer
 * therefore tells SQS before each further try what a failure would mean. A first delivery costs no call.
 *
 * One guard serves one group of a batch.
 */
export class CrashGuard {
  readonly #parts: GuardParts
  readonly #invocation: Invocation
  readonly #group: readonly ReceivedMessage[]
  /** How many of the group's first messages are deleted. */
  #deleted = 0

  constructor(parts: GuardParts, invocation: Invocation, group: readonly ReceivedMessage[]) {
    this.#parts = parts
    this.#invocation = invocation
    this.#group = group
  }

  /** Returns a problem if the message must not run. If a call fails, it runs without the guard. */
  async before(received: ReceivedMessage, index: number): Promise<Problem | undefined> {
    const { retry, report, batchFailer, clock, random } = this.#parts
    const { record, message } = received
    const receipt = receiptOf(record, clock.now())
    if (receipt.attempt === 1 || !retry?.isOwnQueue(record.eventSourceARN)) return undefined
    const fifo = isFifo(record)
    if (fifo && index === 0 && mustMakeWay(retry, receipt)) return noTriesLeft()
    if (!this.#invocation.hasTimeForEvent()) return undefined

    const about = { messageId: record.messageId, metadata: message?.metadata, attempt: receipt.attempt }
    report.tryingAgain(about)
    // SQS delivers a FIFO group as a whole. Its earlier messages are finished, or this one would not run.
    const deletesFinished = fifo && !batchFailer?.keepsHandled(record.eventSourceARN)
    const plan = {
      finished: deletesFinished ? this.#group.slice(this.#deleted, index) : [],
      waiting: fifo ? this.#group.slice(index) : [received],
      seconds: crashWait(retry, receipt, this.#invocation.getRemainingTimeInMillis() / 1000, random),
    }
    try {
      await this.#invocation.beforeEvent((signal) => retry.queue.prepareForCrash(plan, signal))
      this.#deleted = index
      const isLate = isLateTry(this.#parts, record)
      if (isLate && (await this.#invocation.beforeEvent(() => this.#keepsCrashing(received))))
        return noTriesLeft()
    } catch (error) {
      report.unguarded(error, about)
    }
    return undefined
  }

  /** Counts this try, unless the event only has to wait or is a duplicate. That costs two reads and a write. */
  async #keepsCrashing({ record, message }: ReceivedMessage): Promise<boolean> {
    const { inbox, lateTries } = this.#parts
    if (inbox === undefined || lateTries === undefined || message === undefined) return false
    if (!(await inbox.isDue(message.metadata))) return false
    return (await lateTries.add(record.messageId)) >= MAX_LATE_CRASHES
  }
}

/**
 * Whether this is a further try after `giveUpAfter`, when crashes count. A batch with such a message runs one event at
 * a time, so that a crash counts only against the event that caused it.
 */
export function isLateTry({ retry, clock }: UnhandledParts, record: QueueRecord): boolean {
  if (!retry?.isOwnQueue(record.eventSourceARN)) return false
  const receipt = receiptOf(record, clock.now())
  return receipt.attempt > 1 && secondsLeftToTry(retry, receipt) <= 0
}

function noTriesLeft(): Problem {
  return { kind: 'failed', error: new PermanentError('NoTriesLeft') }
}
