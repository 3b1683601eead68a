import { defineEvent } from 'serverless-outbox'
import * as z from 'zod'

/** New. Its data is the `detail` that checkout used to send with `PutEvents`. */
export const basketCheckedOut = defineEvent('BasketCheckedOut', {
  version: 1,
  aggregateType: 'Order',
  schema: z.looseObject({ orderId: z.string(), userName: z.string(), total: z.number() }),
  shape: 'flat',
  aggregateIdPath: 'orderId',
})
