// Consumers share a rate limit through one DynamoDB item, whose `nextAt` is the time of the next free turn. An event takes
// that turn and moves `nextAt` on by one interval, in a single write. It then sleeps until its turn. So turns are at least
// one interval apart, and the rest of a backlog stays in SQS.
//
// An update expression cannot say "the later of `nextAt` and now", so there are two writes, each with a condition:
//
// - While turns are booked ahead, `ADD` takes the next one. Any number of these writes can succeed side by side.
// - Once `nextAt` has passed, `SET` starts again from the present. Otherwise the idle time would allow a burst.
//
// If a condition fails, DynamoDB returns the item, so the next write is the right one. A write that the SDK repeats only
// wastes a turn. The reasons for the design are in docs/decisions/0047-rate-limit.md.

import {
  type ConditionalCheckFailedException,
  type DynamoDBClient,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb'
import { isConditionFailure, NoTurn, OutOfTime } from '../../errors.js'
import { RATE_LIMIT_KEY, type RateLimitSettings } from '../../rate-limit-variable.js'
import type { Clock } from '../../util/clock.js'
import type { Invocation } from '../message/invocation.js'

/** Milliseconds between two calls to a table that fails. A call that takes longer counts as hanging. */
const PAUSE = 1_000
/** The most milliseconds that a first turn is placed after the table's expected response. */
const MAX_SPARE_LEAD = 500
/** A small function's timers are often this many milliseconds late. Giving up those turns would waste much of a high rate. */
const USUAL_OVERSLEEP = 100

/** The calls of one invocation. They are made one at a time, so that each profits from what the last one has learnt. */
interface Calls {
  last?: Promise<unknown>
  /** When the call began that has no response yet. */
  pendingSince?: number
  /** The error of the last call, if it failed. */
  error?: unknown
}

/** Hands out the turns of a rate limit. All times are milliseconds. */
export class Turns {
  readonly #client: DynamoDBClient
  readonly #settings: RateLimitSettings
  readonly #clock: Clock
  readonly #calls = new WeakMap<Invocation, Calls>()
  /** The next free turn, as last seen. */
  #nextAt = 0

  constructor(client: DynamoDBClient, settings: RateLimitSettings, clock: Clock) {
    this.#client = client
    this.#settings = settings
    this.#clock = clock
  }

  /**
   * Resolves at the event's turn, which is in the first half of the invocation.
   * @throws NoTurn at the end of that half. Throwing sooner would let Lambda race through the backlog.
   */
  async wait(invocation: Invocation): Promise<void> {
    const clock = this.#clock
    const calls = this.#calls.get(invocation) ?? {}
    this.#calls.set(invocation, calls)
    const deadline = clock.now() + invocation.timeToHalfway()
    const bookInOrder = (signal: AbortSignal): Promise<number | undefined> => {
      const booking = Promise.resolve(calls.last).then(() => this.#book(calls, deadline, signal))
      calls.last = booking
      return booking
    }
    for (;;) {
      const turn = await invocation.inFirstHalf(bookInOrder).catch(() => undefined)
      await clock.sleep(Math.max(0, (turn ?? deadline) - clock.now()))
      if (turn === undefined) break
      // If another handler has blocked the event loop, all the turns that it has delayed would start together.
      if (clock.now() - turn <= Math.max(this.#settings.maxDelay, USUAL_OVERSLEEP)) return
    }
    const hangs = clock.now() - (calls.pendingSince ?? Infinity) > PAUSE
    const cause = calls.error ?? (hangs ? new OutOfTime('The table did not respond') : undefined)
    throw new NoTurn('The rate limit had no turn for the event in time', { cause })
  }

  /** Returns the time of a turn that can still be used, or undefined if there is none before the deadline. */
  async #book(calls: Calls, deadline: number, signal: AbortSignal): Promise<number | undefined> {
    const clock = this.#clock
    let lead = 0
    while (!signal.aborted && Math.max(this.#nextAt, clock.now() + lead) < deadline) {
      const askedAt = clock.now()
      calls.pendingSince = askedAt
      try {
        const turn = await this.#take({ askedAt, lead, deadline }, signal)
        calls.error = calls.pendingSince = undefined
        // Turns whose responses were held up would all start together.
        if (turn !== undefined && turn >= clock.now() - this.#settings.maxDelay) return turn
        // A first turn must be far enough ahead that others can book behind it. Otherwise they all race to set their own.
        const took = clock.now() - askedAt
        lead = took + Math.min(MAX_SPARE_LEAD, 3 * took)
      } catch (error) {
        if (signal.aborted) break
        calls.error = error
        await clock.sleep(PAUSE)
      }
    }
    return undefined
  }

  /** Returns the turn's time, or undefined if the item was not as expected. @throws the SDK's error */
  async #take(
    { askedAt, lead, deadline }: Readonly<Record<'askedAt' | 'lead' | 'deadline', number>>,
    abortSignal: AbortSignal,
  ): Promise<number | undefined> {
    const { tableName, interval } = this.#settings
    const [UpdateExpression, ConditionExpression, time] =
      this.#nextAt >= askedAt
        ? ['ADD nextAt :interval', 'nextAt BETWEEN :now AND :time', deadline]
        : ['SET nextAt = :time + :interval', 'attribute_not_exists(nextAt) OR nextAt < :now', askedAt + lead]
    const command = new UpdateItemCommand({
      TableName: tableName,
      Key: { [RATE_LIMIT_KEY]: { S: 'TURNS' } },
      UpdateExpression,
      ConditionExpression,
      ExpressionAttributeValues: {
        ':interval': { N: `${interval}` },
        ':now': { N: `${askedAt}` },
        ':time': { N: `${time}` },
      },
      ReturnValues: 'UPDATED_NEW',
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
    })
    try {
      const { Attributes } = await this.#client.send(command, { abortSignal })
      this.#nextAt = Number(Attributes?.['nextAt']?.N)
      return this.#nextAt - interval
    } catch (error) {
      if (!isConditionFailure(error)) throw error
      this.#nextAt = Number((error as ConditionalCheckFailedException).Item?.['nextAt']?.N ?? 0)
      return undefined
    }
  }
}
