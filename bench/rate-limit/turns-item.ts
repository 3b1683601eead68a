import type { UpdateItemInput } from '@aws-sdk/client-dynamodb'

/**
 * A model of the item of lib/consumer/rate-limit/turns.ts, for runs in exact time. It knows only that file's two writes,
 * which test/consumer/rate-limit/turns.int.test.ts tries on a real engine.
 */
export class TurnsItem {
  #nextAt = 0

  /** Returns DynamoDB's response. @throws as DynamoDB does if the condition fails */
  update({ UpdateExpression, ExpressionAttributeValues }: Partial<UpdateItemInput>): object {
    const value = (name: string): number => Number(ExpressionAttributeValues?.[name]?.N)
    const item = (): object => ({ nextAt: { N: `${this.#nextAt}` } })
    const adds = UpdateExpression?.startsWith('ADD')
    const isBooked = this.#nextAt >= value(':now')
    if (adds ? !isBooked || this.#nextAt > value(':time') : isBooked)
      throw Object.assign(new Error(), { name: 'ConditionalCheckFailedException', Item: item() })
    this.#nextAt = (adds ? this.#nextAt : value(':time')) + value(':interval')
    return { Attributes: item() }
  }
}
