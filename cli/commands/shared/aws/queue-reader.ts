import {
  ChangeMessageVisibilityBatchCommand,
  DeleteMessageBatchCommand,
  type Message,
  ReceiveMessageCommand,
} from '@aws-sdk/client-sqs'
import type { Clock } from '../../../../lib/util/clock.js'
import { chunk, mapConcurrently } from '../../../../lib/util/collections.js'
import type { Feedback } from '../../operation.js'
import type { AwsClients } from './clients.js'
import { COUNT_LAG, confirmEmpty } from './unseen-messages.js'

/** The most messages that SQS accepts or returns in one call. */
export const BATCH = 10

/** A long queue is read with up to this many calls at once. */
export const READERS = 10
const LONG_QUEUE = 100
/** Each new message ends a wait for the counts. After this much waiting in all, a reader begins no other. Milliseconds. */
const WAIT_BUDGET = 2 * COUNT_LAG

interface ReaderOptions {
  readonly url: string
  /** How long a received message stays hidden, also if the process is killed. Seconds. */
  readonly visibility: number
  readonly clock: Clock
  readonly isStopped?: () => boolean
  readonly progress?: Feedback['progress']
}

interface NextOptions {
  /** About how many messages the caller can take. @default - one batch */
  readonly most?: number
  /** How many messages the caller has read past. Only a long queue is read in several batches at once. @default `held` */
  readonly passed?: number
  /** Whether SQS's counts get the time to catch up before the queue ends. Set it if an exit code depends on `unseen`. */
  readonly waits?: boolean
}

/** Hands out each message of a queue once, and holds it until it is deleted or released. Its methods throw the SDK's errors. */
export class QueueReader {
  /** Once `next` has returned nothing: about how many messages SQS still counts, but did not show. */
  unseen = 0
  readonly #clients: AwsClients
  readonly #options: ReaderOptions
  /** The receipt handles by message ID. A long queue's bodies would not fit into memory. */
  readonly #held: Map<string | undefined, string | undefined> = new Map()
  #waited = 0

  constructor(clients: AwsClients, options: ReaderOptions) {
    this.#clients = clients
    this.#options = options
  }

  /** How many messages were received, and not deleted. */
  get held(): number {
    return this.#held.size
  }

  /** Returns nothing at the end of the queue. */
  async next({ most = BATCH, passed = this.held, waits = false }: NextOptions = {}): Promise<Message[]> {
    const { url, ...options } = this.#options
    const batches = passed < LONG_QUEUE ? 1 : Math.min(READERS, Math.ceil(most / BATCH))
    let messages: Message[] = []
    const poll = async (): Promise<boolean> => {
      messages = await this.#receiveNew(batches)
      return messages.length > 0
    }
    const queue = { url, isFifo: url.endsWith('.fifo'), seen: this.held }
    this.unseen = 0
    if (await poll()) return messages
    const start = options.clock.now()
    const confirmation = { ...options, waits: waits && this.#waited < WAIT_BUDGET, poll }
    const unseen = await confirmEmpty(this.#clients, queue, confirmation)
    this.#waited += options.clock.now() - start
    if (messages.length === 0) this.unseen = unseen
    return messages
  }

  /** Deletes up to one batch, and returns the messages that are gone. */
  async delete(messages: readonly Message[]): Promise<Message[]> {
    if (messages.length === 0) return []
    const Entries = messages.map(({ MessageId }, place) => ({
      Id: String(place),
      ReceiptHandle: this.#held.get(MessageId),
    }))
    const { Successful = [] } = await this.#clients.sqs.send(
      new DeleteMessageBatchCommand({ QueueUrl: this.#options.url, Entries }),
    )
    const gone = Successful.flatMap(({ Id }) => messages[Number(Id)] ?? [])
    for (const { MessageId } of gone) this.#held.delete(MessageId)
    return gone
  }

  /** Makes the held messages visible again. Call it last, also after an error. */
  async release(): Promise<void> {
    const release = (handles: readonly (string | undefined)[]): Promise<unknown> =>
      this.#clients.sqs.send(
        new ChangeMessageVisibilityBatchCommand({
          QueueUrl: this.#options.url,
          Entries: handles.map((ReceiptHandle, place) => ({
            Id: String(place),
            ReceiptHandle,
            VisibilityTimeout: 0,
          })),
        }),
      )
    await mapConcurrently(chunk([...this.#held.values()], BATCH), release, { concurrency: READERS })
  }

  /** In a long run, the held messages become visible and come again, so there may never be an empty response. */
  async #receiveNew(batches: number): Promise<Message[]> {
    const fresh: Message[] = []
    for (let repeats = 0; fresh.length === 0 && repeats <= this.held;) {
      const results = await Promise.allSettled(Array.from({ length: batches }, () => this.#receive()))
      const messages = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
      for (const message of messages) {
        if (this.#held.has(message.MessageId)) repeats += 1
        else fresh.push(message)
        this.#held.set(message.MessageId, message.ReceiptHandle)
      }
      const failure = results.find((result) => result.status === 'rejected')
      if (failure !== undefined) throw failure.reason
      if (messages.length === 0 || this.#options.isStopped?.()) break
    }
    return fresh
  }

  async #receive(): Promise<Message[]> {
    const { Messages = [] } = await this.#clients.sqs.send(
      new ReceiveMessageCommand({
        QueueUrl: this.#options.url,
        MaxNumberOfMessages: BATCH,
        VisibilityTimeout: this.#options.visibility,
        // A short poll would ask only some of SQS's servers.
        WaitTimeSeconds: 1,
        MessageAttributeNames: ['All'],
        MessageSystemAttributeNames: ['All'],
      }),
    )
    return Messages
  }
}
