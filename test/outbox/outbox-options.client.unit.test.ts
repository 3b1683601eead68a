import type { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { expectTypeOf, it } from 'vitest'
import type { OutboxOptions } from '../../lib/index.js'

// `npm run lint` checks this type.
it("the option `client` has exactly the SDK's types, so a program that reads it keeps compiling", () => {
  expectTypeOf<OutboxOptions['client']>().toEqualTypeOf<DynamoDBClient | DynamoDBDocumentClient | undefined>()
})
