import type { BatchGetItemOutput } from '@aws-sdk/client-dynamodb'
import { marshall } from '@aws-sdk/util-dynamodb'

/** The response to a BatchGetItem that finds these items. */
export function found(tableName: string, items: readonly object[]): BatchGetItemOutput {
  return {
    Responses: { [tableName]: items.map((item) => marshall({ ...item }, { removeUndefinedValues: true })) },
  }
}
