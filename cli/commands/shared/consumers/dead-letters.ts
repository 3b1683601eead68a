import { keptLetter } from '../../../../lib/dead-letter/kept-letter.js'
import type { Clock } from '../../../../lib/util/clock.js'
import { groupBy, mapConcurrently, sortWithinGroups } from '../../../../lib/util/collections.js'
import type { OperateOptions } from '../../options.js'
import { plural } from '../../text.js'
import { browseQueue, MAX_BROWSED_MESSAGES } from '../aws/browse-queue.js'
import type { AwsClients } from '../aws/clients.js'
import { compareWithCount } from '../aws/unseen-messages.js'
import { inVersionOrder } from './choose-letters.js'
import { type Consumer, whyUnseen } from './consumer.js'
import { type Letter, letterOf } from './letter.js'
import { LetterBucket } from './letter-bucket.js'

/** The dead letters that one look found. */
export interface Survey {
  /** Oldest first. Those of a FIFO group are in the group's order. */
  readonly letters: readonly Letter[]
  /** About how many messages of the queue were not seen. */
  readonly unseen: number
  /** How many messages the queue has, according to SQS. */
  readonly counted: number
  /** Whether that count is certainly an old one. */
  readonly isLagging: boolean
  /** The FIFO groups that may go on behind the letters that were seen, whatever SQS counts. */
  readonly cutGroups: ReadonlySet<string | undefined>
  /** Why the bucket was not read completely. */
  readonly bucketGap?: string
  /** All reasons why there may be more dead letters. */
  readonly gaps: readonly string[]
}

type QueueSurvey = Pick<Survey, 'unseen' | 'counted' | 'isLagging' | 'cutGroups'> & {
  readonly queued: Map<string, Letter>
  readonly gap?: string
}

const CONCURRENT_OBJECTS = 16
/** One receive returns at most this many. While they are in flight, SQS shows no more of their FIFO groups. */
const SHOWN_AT_ONCE = 10

/** Reads a consumer's dead letters from its dead-letter queue and its bucket, and leaves them there. */
export class DeadLetters {
  readonly clients: AwsClients
  readonly consumer: Consumer
  readonly clock: Clock
  readonly bucket?: LetterBucket
  readonly #options: OperateOptions
  /** An object never changes, so it is read only once. */
  readonly #objects: Map<string, Letter> = new Map()

  constructor(clients: AwsClients, consumer: Consumer, options: OperateOptions, clock: Clock) {
    this.clients = clients
    this.consumer = consumer
    this.clock = clock
    this.bucket = consumer.bucket === undefined ? undefined : new LetterBucket(clients, consumer.bucket)
    this.#options = options
  }

  /** It never throws. What it could not read is in `gaps`. */
  async survey(): Promise<Survey> {
    // The queue comes first, so a letter that moves to the bucket meanwhile is seen at least once.
    const { queued, gap, ...counts } = await this.#readQueue()
    const { kept, bucketGap } = await this.#readBucket()
    const both = kept.map((letter) => ({ ...letter, isQueued: queued.delete(letter.shown.messageId) }))
    const letters = this.#sorted(both, [...queued.values()])
    return { letters, ...counts, bucketGap, gaps: [gap, bucketGap].filter((one) => one !== undefined) }
  }

  /** Undefined if the letter has moved or is hidden since the survey. @throws the SDK's error */
  async body({ key, shown }: Letter): Promise<string | undefined> {
    if (key !== undefined) return (await this.bucket?.read(key))?.body
    let body: string | undefined
    await browseQueue(this.clients, {
      url: this.consumer.deadLetterQueueUrl,
      maxMessages: MAX_BROWSED_MESSAGES,
      clock: this.clock,
      visit: (message) => {
        if (message.MessageId === shown.messageId) body = message.Body
        return 'putBack'
      },
      isDone: () => body !== undefined,
    })
    return body
  }

  close(): void {
    this.bucket?.close()
  }

  async #readQueue(): Promise<QueueSurvey> {
    const { deadLetterQueueUrl: url, isFifo } = this.consumer
    const queued = new Map<string, Letter>()
    try {
      const { isComplete } = await browseQueue(this.clients, {
        url,
        maxMessages: MAX_BROWSED_MESSAGES,
        clock: this.clock,
        visit: (message) => {
          const letter = letterOf(keptLetter(message))
          queued.set(letter.shown.messageId, letter)
          return 'putBack'
        },
        isDone: () => false,
      })
      const comparison = await compareWithCount(this.clients, { url, isFifo, seen: queued.size })
      const { counted, unseen: hidden } = comparison
      // A full response can end in the middle of any group, and a count that is too low cannot rule that out.
      const isInDoubt = isFifo && queued.size >= SHOWN_AT_ONCE && counted < queued.size
      const groups = isFifo ? [...groupBy(queued.values(), ({ groupId }) => groupId)] : []
      const cut = groups.filter(([, group]) => isInDoubt || group.length >= SHOWN_AT_ONCE)
      const unseen = Math.max(hidden, isComplete && !isInDoubt ? 0 : 1)
      const isLagging = isComplete && comparison.isLagging
      const found = {
        queued,
        unseen,
        counted,
        isLagging,
        cutGroups: new Set(cut.map(([groupId]) => groupId)),
      }
      if (unseen === 0) return found
      const why = !isComplete
        ? 'there are too many to read at once'
        : `${isFifo ? 'SQS shows only the first ten of a FIFO group, or ' : ''}someone else is reading them`
      const orOld = isLagging ? ", or SQS's count is behind" : ''
      return { ...found, gap: `did not see about ${plural(unseen, 'message')} of the queue: ${why}${orOld}` }
    } catch (error) {
      const gap = `cannot read the queue: ${whyUnseen(error, this.#options)}`
      return { queued, unseen: 0, counted: 0, isLagging: false, cutGroups: new Set(), gap }
    }
  }

  async #readBucket(): Promise<{ kept: Letter[]; bucketGap?: string }> {
    const { bucket } = this
    if (bucket === undefined) return { kept: [] }
    let bucketGap: string | undefined
    const noteGap = (error: unknown): undefined => {
      bucketGap ??= `cannot read all of the bucket: ${whyUnseen(error, this.#options)}`
    }
    const keys = (await bucket.keys().catch(noteGap)) ?? []
    await mapConcurrently(
      keys.filter((key) => !this.#objects.has(key)),
      async (key) => {
        const kept = await bucket.read(key).catch(noteGap)
        if (kept !== undefined) this.#objects.set(key, letterOf(kept, key))
      },
      { concurrency: CONCURRENT_OBJECTS },
    )
    return { kept: keys.flatMap((key) => this.#objects.get(key) ?? []), bucketGap }
  }

  /** Times don't give a FIFO group's order, because a message that SQS moved keeps the time of its first send. */
  #sorted(kept: readonly Letter[], queued: readonly Letter[]): Letter[] {
    const byTime = [...kept, ...queued].sort((a, b) => a.sentAt.localeCompare(b.sentAt))
    if (!this.consumer.isFifo) return byTime
    const sequence = ({ sequenceNumber = '' }: Letter): string => sequenceNumber.padStart(40, '0')
    const inOrder = [...kept].sort((a, b) => sequence(a).localeCompare(sequence(b))).concat(queued)
    const places = new Map(inOrder.map((letter, place) => [letter, place]))
    const place = (letter: Letter): number => places.get(letter) ?? 0
    const byDeath = sortWithinGroups(
      byTime,
      ({ groupId }) => groupId,
      (a, b) => place(a) - place(b),
    )
    // A letter that died again is behind later ones.
    return inVersionOrder(byDeath)
  }
}
