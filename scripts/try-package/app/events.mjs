// An event that is defined without a schema library.
import { defineEvent } from 'serverless-outbox'

const jsonSchema = () => ({ type: 'object' })

export const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: {
    '~standard': {
      version: 1,
      vendor: 'trial',
      validate: (value) => ({ value }),
      jsonSchema: { input: jsonSchema, output: jsonSchema },
    },
  },
})
