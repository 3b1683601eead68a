import type { UpdateItemInput } from '@aws-sdk/client-dynamodb'
import { ModelledItem } from '../../../bench/rate-limit/modelled-item.js'

/** The rate limit's table. It knows only the package's own requests. */
export class ModelledTable {
  readonly #turns = new ModelledItem()
  readonly #retryStates = new Map<string, object>()

  answer(input: Partial<UpdateItemInput>): object {
    const { Key, UpdateExpression, ExpressionAttributeValues: values = {} } = input
    const key = String(Key?.['pk']?.S)
    if (key === 'TURNS') return this.#turns.update(input)
    if (UpdateExpression === undefined) return { Item: this.#retryStates.get(key) }
    const assignments = [...UpdateExpression.matchAll(/(\w+) = (:\w+)/g)]
    this.#retryStates.set(
      key,
      Object.fromEntries(assignments.map(([, name, value = '']) => [name, values[value]])),
    )
    return {}
  }
}
