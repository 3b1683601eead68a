import type { ConsumerQueue } from '../../../lib/consumer/message/consumer-queue.js'
import type { QueueRecord, ReceivedMessage } from '../../../lib/consumer/message/queue-record.js'

interface Message {
  readonly id: string
  readonly body: string
  readonly group: string
  readonly sentAt: number
  receives: number
  firstReceivedAt?: number
  visibleAt: number
}

interface QueueSettings {
  readonly arn: string
  readonly visibilitySeconds: number
  readonly maxReceiveCount: number
  /** Whether a message that comes again goes behind those that are waiting, as it may in a standard queue. */
  readonly retriesGoLast: boolean
}

/** As much of SQS as a consumer can tell apart. It runs on the test's fake timers. */
export class ModelledQueue implements ConsumerQueue {
  /** By message ID. The reason is `SQS` if the message has used up its receives. */
  readonly deadLetters = new Map<string, string>()
  mostReceives = 0
  readonly #settings: QueueSettings
  readonly #messages = new Map<string, Message>()
  readonly #pollers = new Set<() => void>()

  constructor(settings: QueueSettings) {
    this.#settings = settings
  }

  get size(): number {
    return this.#messages.size
  }

  send(id: string, body: string, group: string): void {
    this.#messages.set(id, { id, body, group, sentAt: Date.now(), receives: 0, visibleAt: 0 })
    this.#wakePollers()
  }

  /** Waits until there are messages. */
  async receive(batchSize: number): Promise<QueueRecord[]> {
    for (;;) {
      const batch = this.#takeVisible(batchSize)
      if (batch.length > 0) return batch.map((message) => this.#recordOf(message))
      const hidden = [...this.#messages.values()].filter(({ visibleAt }) => visibleAt > Date.now())
      const next = Math.min(...hidden.map(({ visibleAt }) => visibleAt))
      let timer: NodeJS.Timeout | undefined
      await new Promise<void>((wake) => {
        this.#pollers.add(wake)
        if (hidden.length > 0) timer = setTimeout(wake, next - Date.now())
      })
      clearTimeout(timer)
    }
  }

  delete(ids: readonly string[]): void {
    for (const id of ids) this.#messages.delete(id)
    // In a FIFO queue, that can free a group.
    if (this.#settings.arn.endsWith('.fifo')) this.#wakePollers()
  }

  postpone = async ({ record }: ReceivedMessage, seconds: number): Promise<void> => {
    const message = this.#messages.get(record.messageId)
    if (message !== undefined) message.visibleAt = Date.now() + seconds * 1000
  }

  prepareForCrash: ConsumerQueue['prepareForCrash'] = async ({ finished, waiting, seconds }) => {
    this.delete(finished.map(({ record }) => record.messageId))
    for (const received of waiting) await this.postpone(received, seconds)
  }

  sendDeadLetter: ConsumerQueue['sendDeadLetter'] = async ({ record }, attributes) => {
    this.deadLetters.set(record.messageId, JSON.stringify(attributes))
  }

  #takeVisible(batchSize: number): Message[] {
    const { arn, visibilitySeconds, maxReceiveCount, retriesGoLast } = this.#settings
    const isHidden = ({ visibleAt }: Message) => visibleAt > Date.now()
    const all = [...this.#messages.values()]
    const blocked = new Set(arn.endsWith('.fifo') ? all.filter(isHidden).map(({ group }) => group) : [])
    const batch: Message[] = []
    for (const message of all) {
      if (batch.length === batchSize) break
      if (isHidden(message) || blocked.has(message.group)) continue
      if (message.receives >= maxReceiveCount) {
        this.deadLetters.set(message.id, 'SQS')
        this.#messages.delete(message.id)
        continue
      }
      message.receives += 1
      message.firstReceivedAt ??= Date.now()
      message.visibleAt = Date.now() + visibilitySeconds * 1000
      this.mostReceives = Math.max(this.mostReceives, message.receives)
      batch.push(message)
      if (retriesGoLast && this.#messages.delete(message.id)) this.#messages.set(message.id, message)
    }
    return batch
  }

  #recordOf({ id, body, group, sentAt, receives, firstReceivedAt }: Message): QueueRecord {
    const attributes = {
      ApproximateReceiveCount: `${receives}`,
      ApproximateFirstReceiveTimestamp: `${firstReceivedAt}`,
      SentTimestamp: `${sentAt}`,
      MessageGroupId: group,
    }
    return { messageId: id, receiptHandle: id, body, eventSourceARN: this.#settings.arn, attributes }
  }

  #wakePollers(): void {
    for (const wake of this.#pollers) wake()
    this.#pollers.clear()
  }
}
