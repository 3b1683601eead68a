import type { QueueStatistics } from '../worker-message.js'
import type { SqsMessage, SqsQueue, StoredMessage } from './fauxqs-modules.js'
import { ReceiptHandles } from './receipt-handles.js'
import { groupOf, insertIntoGroup, unlockGroup } from './receive-messages.js'

/**
 * A standard queue's age leaves out a message that was received this often. A FIFO queue's age counts every message.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-available-cloudwatch-metrics.html
 */
const POISON_PILL_THRESHOLD = 3

/** The state of a queue that the emulator does not track. */
export class QueueState {
  /** A lower bound for the earliest start of a message's retention. It may be too early, but never too late. */
  oldestStart: number = Number.POSITIVE_INFINITY
  readonly handles: ReceiptHandles
  readonly #queue: SqsQueue

  constructor(queue: SqsQueue) {
    this.#queue = queue
    this.handles = new ReceiptHandles(queue)
  }

  get retention(): number {
    return Number(this.#queue.attributes['MessageRetentionPeriod']) * 1000
  }

  /**
   * A standard dead letter expires by its original send. A FIFO one starts again, although it keeps its `SentTimestamp`.
   * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/setting-up-dead-letter-queue-retention.html
   */
  retentionStart({ sentTimestamp, enqueuedAt = sentTimestamp }: StoredMessage): number {
    return this.#queue.isFifo() ? enqueuedAt : sentTimestamp
  }

  /** Every message, in no order. */
  messages(): StoredMessage[] {
    const { ready, delayed, inflight } = this.#queue.inspectMessages()
    return [...ready, ...delayed, ...inflight.map(({ message }) => message)]
  }

  /** When the queue's next timed change is due, in milliseconds since the epoch. Infinite if there is none. */
  due(): number {
    const { inflightMessages, delayedMessages, fifoDelayed, messages, fifoMessages } = this.#queue
    let due = Number.POSITIVE_INFINITY
    for (const { visibilityDeadline } of inflightMessages.values()) due = Math.min(due, visibilityDeadline)
    for (const group of [delayedMessages, ...fifoDelayed.values()]) {
      for (const { delayUntil = 0 } of group) due = Math.min(due, delayUntil)
    }
    if (due === Number.POSITIVE_INFINITY && messages.length === 0 && fifoMessages.size === 0) {
      this.oldestStart = Number.POSITIVE_INFINITY
    }
    return Math.min(due, this.oldestStart + this.retention)
  }

  statistics(): QueueStatistics {
    const queue = this.#queue
    const attribute = (name: Parameters<typeof queue.getAttribute>[0]): number =>
      Number(queue.getAttribute(name) ?? 0)
    const oldest = this.messages()
      .filter(({ approximateReceiveCount: count }) => queue.isFifo() || count < POISON_PILL_THRESHOLD)
      .reduce(
        (earliest, { enqueuedAt = Number.POSITIVE_INFINITY }) => Math.min(earliest, enqueuedAt),
        Number.POSITIVE_INFINITY,
      )
    return {
      queueName: queue.name,
      approximateNumberOfMessagesVisible: attribute('ApproximateNumberOfMessages'),
      approximateNumberOfMessagesNotVisible: attribute('ApproximateNumberOfMessagesNotVisible'),
      approximateNumberOfMessagesDelayed: attribute('ApproximateNumberOfMessagesDelayed'),
      ...(oldest === Number.POSITIVE_INFINITY ? {} : { oldestMessageAt: oldest }),
    }
  }
}

/**
 * Applies everything that is due by `now`: first retention periods, then visibility timeouts, then delays. Returns
 * whether a message became visible.
 */
export function settleDue(queue: SqsQueue, state: QueueState, now: number): boolean {
  const freed = expire(queue, state, now)
  const returned = endVisibility(queue, state, now)
  const arrived = endDelays(queue, now)
  return freed || returned || arrived
}

/**
 * Deletes the messages whose retention period has ended, even if they are in flight.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SetQueueAttributes.html
 */
function expire(queue: SqsQueue, state: QueueState, now: number): boolean {
  if (state.oldestStart + state.retention > now) return false
  const kept = (message: SqsMessage): boolean => state.retentionStart(message) + state.retention > now
  queue.messages = queue.messages.filter(kept)
  queue.delayedMessages = queue.delayedMessages.filter(kept)
  for (const groups of [queue.fifoMessages, queue.fifoDelayed]) {
    for (const [groupId, group] of groups) keep(groups, groupId, group.filter(kept))
  }
  let freed = false
  for (const [receipt, { message }] of queue.inflightMessages) {
    if (kept(message)) continue
    queue.inflightMessages.delete(receipt)
    if (queue.isFifo()) unlockGroup(queue, groupOf(message))
    freed = true
  }
  state.oldestStart = state
    .messages()
    .reduce((oldest, message) => Math.min(oldest, state.retentionStart(message)), Number.POSITIVE_INFINITY)
  return freed && queue.isFifo()
}

function endVisibility(queue: SqsQueue, { handles }: QueueState, now: number): boolean {
  let returned = false
  for (const [receipt, { message, visibilityDeadline }] of queue.inflightMessages) {
    if (visibilityDeadline > now) continue
    queue.inflightMessages.delete(receipt)
    handles.lapse(receipt)
    returned = true
    if (queue.isFifo()) {
      unlockGroup(queue, groupOf(message))
      insertIntoGroup(queue, message)
    } else {
      queue.messages.push(message)
    }
  }
  return returned
}

function endDelays(queue: SqsQueue, now: number): boolean {
  const isDelayed = ({ delayUntil = 0 }: SqsMessage): boolean => delayUntil > now
  const arrived = queue.delayedMessages.filter((message) => !isDelayed(message))
  queue.delayedMessages = queue.delayedMessages.filter(isDelayed)
  queue.messages.push(...arrived)
  let some = arrived.length > 0
  for (const [groupId, group] of queue.fifoDelayed) {
    for (const message of group) {
      if (isDelayed(message)) continue
      insertIntoGroup(queue, message)
      some = true
    }
    keep(queue.fifoDelayed, groupId, group.filter(isDelayed))
  }
  return some
}

function keep(groups: Map<string, SqsMessage[]>, groupId: string, group: SqsMessage[]): void {
  if (group.length === 0) groups.delete(groupId)
  else groups.set(groupId, group)
}
