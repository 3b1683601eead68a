import type { UpdateItemInput } from '@aws-sdk/client-dynamodb'

/**
 * A model of the item of lib/consumer/rate-limit/turns-item.ts, for runs in exact time. It knows only that file's three
 * writes, which test/consumer/rate-limit/turns.int.test.ts tries on a real engine.
 */
export class ModelledItem {
  #times: Readonly<Record<string, number>> = {}

  /** Returns DynamoDB's response. @throws as DynamoDB does if the condition fails */
  update(input: Partial<UpdateItemInput>): object {
    const changes = this.#changesOf(input)
    this.#times = { ...this.#times, ...changes }
    const Item = Object.fromEntries(
      Object.entries(this.#times).map(([name, time]) => [name, { N: `${time}` }]),
    )
    if (changes !== undefined) return { Attributes: Item }
    throw Object.assign(new Error(), { name: 'ConditionalCheckFailedException', Item })
  }

  /** Returns undefined if the condition fails. */
  #changesOf(input: Partial<UpdateItemInput>): Record<string, number> | undefined {
    const value = (name: string): number => Number(input.ExpressionAttributeValues?.[name]?.N)
    const [now, time, interval] = [value(':now'), value(':time'), value(':interval')]
    const own = input.ExpressionAttributeNames?.['#own']
    const { nextAt = 0 } = this.#times
    if (Number.isNaN(interval)) return nextAt < time ? { nextAt: time } : undefined
    if (own === undefined) return nextAt < now ? { nextAt: time + interval } : undefined
    const mayJoin = nextAt >= now && nextAt <= time && (this.#times[own] ?? 0) <= value(':near')
    return mayJoin ? { nextAt: nextAt + interval, [own]: nextAt } : undefined
  }
}
