import type { AttributeValue, UpdateItemInput } from '@aws-sdk/client-dynamodb'

type Item = Record<string, AttributeValue>

/** The rate limit's table. It knows only the package's own requests, which `turns.int.test.ts` tries on a real engine. */
export class ModelledTable {
  readonly #states = new Map<string, Item>()
  #nextAt: number | undefined

  answer({
    Key,
    UpdateExpression,
    ExpressionAttributeValues: values = {},
  }: Partial<UpdateItemInput>): object {
    const key = String(Key?.['pk']?.S)
    if (UpdateExpression === undefined) return { Item: this.#states.get(key) }
    if (key !== 'TURNS') {
      const assignments = [...UpdateExpression.matchAll(/(\w+) = (:\w+)/g)]
      this.#states.set(
        key,
        Object.fromEntries(assignments.map(([, name, value = '']) => [name, values[value]])),
      )
      return {}
    }
    const [interval = 0, now = 0, time = 0] = [':interval', ':now', ':time'].map((name) =>
      Number(values[name]?.N),
    )
    const nextAt = this.#nextAt ?? -1
    const isAdd = UpdateExpression.startsWith('ADD')
    if (isAdd ? nextAt < now || nextAt > time : nextAt >= now)
      throw Object.assign(new Error(), { name: 'ConditionalCheckFailedException', Item: this.#item() })
    this.#nextAt = (isAdd ? nextAt : time) + interval
    return { Attributes: this.#item() }
  }

  #item(): Item | undefined {
    return this.#nextAt === undefined ? undefined : { nextAt: { N: `${this.#nextAt}` } }
  }
}
