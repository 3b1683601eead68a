import type { SQSEvent } from 'aws-lambda'
import { sqsRecord } from '../../support/delivery/dead-letters.js'
import { awsError } from '../../support/delivery/event-bridge.js'
import type { Observer } from '../checks/observer.js'

interface Message {
  readonly id: string
  readonly body: string
  receives: number
  isTaken: boolean
}

const MAX_RECEIVES = 5
/** How many notices operators can choose from. */
const KEPT = 40

/** The dead-letter queue, and the redrive queue to which operators send its messages. */
export class Queues {
  /** Whether sending to the dead-letter queue fails. */
  isDown = false
  /** Oldest first. A redrive copies a notice and leaves it here. */
  readonly notices: string[] = []
  readonly redrives: Message[] = []
  readonly #observer: Observer
  #sent = 0

  constructor(observer: Observer) {
    this.#observer = observer
  }

  sendNotice(body: string): void {
    if (this.isDown) throw awsError('ServiceUnavailable', 503)
    const { row, diedAt } = readNotice(body)
    this.#observer.noticeSent({ partition: row.partitionKey, sort: row.sortKey }, diedAt)
    this.notices.push(body)
    if (this.notices.length > KEPT) this.notices.shift()
  }

  redrive(body: string): void {
    this.#sent += 1
    this.redrives.push({ id: `message-${this.#sent}`, body, receives: 0, isTaken: false })
  }

  /** Builds a redrive message from a row, for an operator who does not have its notice. */
  messageFor(row: ReadNotice['row'], diedAt: string): string {
    return JSON.stringify({ row, diedAt, requestedBy: 'operator' })
  }

  /** Returns the next redrive messages as a Lambda event. */
  receive(limit: number): SQSEvent | undefined {
    const messages = this.redrives.filter(({ isTaken }) => !isTaken).slice(0, limit)
    if (messages.length === 0) return undefined
    for (const message of messages) message.isTaken = true
    return { Records: messages.map(({ id, body }) => sqsRecord(body, { messageId: id })) }
  }

  /** Deletes the messages that succeeded. A failed one is retried until it has been received five times. */
  received(event: SQSEvent, failed: readonly string[]): void {
    for (const { messageId } of event.Records) {
      const index = this.redrives.findIndex(({ id }) => id === messageId)
      const message = this.redrives[index]
      if (message === undefined) continue
      message.receives += 1
      message.isTaken = false
      if (!failed.includes(messageId) || message.receives >= MAX_RECEIVES) this.redrives.splice(index, 1)
    }
  }
}

export interface ReadNotice {
  readonly row: { readonly partitionKey: string; readonly sortKey: string }
  readonly diedAt: string
}

export function readNotice(body: string): ReadNotice {
  return JSON.parse(body) as ReadNotice
}
