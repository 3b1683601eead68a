// Consumers share a rate limit through one DynamoDB item, whose `nextAt` is the time of the next free turn. A caller takes
// that turn and moves `nextAt` on by one interval, in a single write. So turns are at least one interval apart. A pause
// only moves `nextAt` further.
//
// An update expression cannot say "the later of `nextAt` and now", so there are two writes, each with a condition:
//
// - While turns are booked ahead, `ADD` takes the next one, and records it as the consumer's last. Any number of these
//   writes can succeed side by side.
// - Once `nextAt` has passed, `SET` starts again from the present. Otherwise the idle time would allow a burst.
//
// If a condition fails, DynamoDB returns the item, so the next write is the right one. A write that the SDK repeats only
// wastes a turn. The reasons for the design are in docs/decisions/0047-rate-limit.md.

import {
  type AttributeValue,
  type ConditionalCheckFailedException,
  type DynamoDBClient,
  UpdateItemCommand,
  type UpdateItemInput,
} from '@aws-sdk/client-dynamodb'
import { isConditionFailure } from '../../errors.js'
import { RATE_LIMIT_KEY, type RateLimitSettings } from '../../rate-limit-variable.js'

/** A turn that has passed by these milliseconds is still taken, so that callers in quick succession don't all start again. */
const JUST_PASSED = 16
/** A process that has had to queue for a turn expects a queue for these milliseconds more. A wrong guess costs a write. */
const STILL_BUSY = 1_000

interface Booking {
  readonly now: number
  /** How many milliseconds ahead to place the turn, if none is booked. */
  readonly lead: number
  /** The latest turn to take. */
  readonly latest: number
  /** No turn is taken if the consumer has already booked one after this time. */
  readonly bookedUntil: number
}

type Write = Pick<UpdateItemInput, 'UpdateExpression' | 'ConditionExpression' | 'ExpressionAttributeNames'>

/** One consumer's view of the item. Times are milliseconds since the epoch. All methods throw the SDK's errors. */
export class TurnsItem {
  readonly #client: DynamoDBClient
  readonly #settings: RateLimitSettings
  readonly #ownAttribute: string
  /** Whether the last write took a turn behind others. */
  #hasJoined = false
  #seen: Record<string, AttributeValue> = {}

  constructor(client: DynamoDBClient, settings: RateLimitSettings, consumer: string) {
    this.#client = client
    this.#settings = settings
    this.#ownAttribute = `last#${consumer}`
  }

  /** The next free turn, as last seen. */
  get nextAt(): number {
    return Number(this.#seen['nextAt']?.N ?? 0)
  }

  /** The last turn that this consumer has booked, as last seen. */
  get lastBooked(): number {
    return Number(this.#seen[this.#ownAttribute]?.N ?? 0)
  }

  /** Returns the turn's time, or undefined if the item was not as expected. */
  async book({ now, lead, latest, bookedUntil }: Booking, signal: AbortSignal): Promise<number | undefined> {
    const { interval } = this.#settings
    const join = {
      UpdateExpression: 'ADD nextAt :interval SET #own = nextAt',
      ConditionExpression: 'nextAt BETWEEN :now AND :time AND (attribute_not_exists(#own) OR #own <= :near)',
      ExpressionAttributeNames: { '#own': this.#ownAttribute },
    }
    const restart = {
      UpdateExpression: 'SET nextAt = :time + :interval',
      ConditionExpression: 'attribute_not_exists(nextAt) OR nextAt < :now',
    }
    const earliest = now - JUST_PASSED
    const joins = this.nextAt + (this.#hasJoined ? STILL_BUSY : 0) >= earliest
    const nextAt = await (joins
      ? this.#write(join, { interval, now: earliest, time: latest, near: bookedUntil }, signal)
      : this.#write(restart, { interval, now: earliest, time: now + lead }, signal))
    this.#hasJoined = joins && nextAt !== undefined
    return nextAt && nextAt - interval
  }

  /** Gives no consumer a new turn before this time. */
  async pauseUntil(time: number, signal: AbortSignal): Promise<void> {
    const ConditionExpression = 'attribute_not_exists(nextAt) OR nextAt < :time'
    await this.#write({ UpdateExpression: 'SET nextAt = :time', ConditionExpression }, { time }, signal)
  }

  /** Returns the new `nextAt`, or undefined if the condition failed. */
  async #write(
    write: Write,
    numbers: Readonly<Record<string, number>>,
    abortSignal: AbortSignal,
  ): Promise<number | undefined> {
    const values = Object.entries(numbers).map(([name, value]) => [`:${name}`, { N: `${value}` }])
    const command = new UpdateItemCommand({
      ...write,
      TableName: this.#settings.tableName,
      Key: { [RATE_LIMIT_KEY]: { S: 'TURNS' } },
      ExpressionAttributeValues: Object.fromEntries(values),
      ReturnValues: 'ALL_NEW',
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
    })
    try {
      this.#seen = (await this.#client.send(command, { abortSignal })).Attributes ?? {}
      return this.nextAt
    } catch (error) {
      if (!isConditionFailure(error)) throw error
      this.#seen = (error as ConditionalCheckFailedException).Item ?? {}
      return undefined
    }
  }
}
