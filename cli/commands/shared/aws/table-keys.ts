import type { TableDescription } from '@aws-sdk/client-dynamodb'

/** The name of the partition key, then that of the sort key if the table has one. */
export function tableKeyNames({ KeySchema = [] }: TableDescription): string[] {
  return ['HASH', 'RANGE'].flatMap(
    (type) => KeySchema.find(({ KeyType }) => KeyType === type)?.AttributeName ?? [],
  )
}
