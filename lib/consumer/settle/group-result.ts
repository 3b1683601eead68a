import type { Handled } from '../inbox/transactional-inbox.js'
import type { Metadata } from '../message/message.js'
import type { QueueRecord, ReceivedMessage } from '../message/queue-record.js'
import type { Disposition, Failure } from './attempt.js'

export interface MessageResult {
  readonly received: ReceivedMessage
  readonly kind: Handled['kind'] | Failure['kind'] | 'ignored'
  /** Only set if the message failed or came early. */
  readonly disposition?: Disposition
}

/** What happened to a batch's messages of one aggregate, or of one FIFO message group. */
export interface GroupResult {
  /** The messages that must stay in the queue. */
  readonly waiting: readonly ReceivedMessage[]
  /** The messages that were sent to the dead-letter queue. */
  readonly dead: readonly QueueRecord[]
  /** An event of the aggregate, if held events may be able to follow now. */
  readonly toDrain?: Metadata
}

/** @param blocked the FIFO messages that did not run, because an earlier one stays in the queue */
export function summarizeGroup(
  results: readonly MessageResult[],
  blocked: readonly ReceivedMessage[] = [],
): GroupResult {
  const select = (wanted: Disposition): ReceivedMessage[] =>
    results.filter(({ disposition }) => disposition === wanted).map(({ received }) => received)
  return {
    waiting: [...select('waits'), ...blocked],
    dead: select('dead').map(({ record }) => record),
    toDrain: findAggregateToDrain(results),
  }
}

function findAggregateToDrain(results: readonly MessageResult[]): Metadata | undefined {
  // An event that has just failed must not get a second try from its copy.
  if (results.some(({ kind }) => kind === 'failed' || kind === 'refused' || kind === 'notStarted'))
    return undefined
  return results
    .filter(({ kind }) => kind === 'handled' || kind === 'early')
    .map(({ received }) => received.message?.metadata)
    .findLast((metadata) => metadata?.aggregateVersion !== undefined)
}
