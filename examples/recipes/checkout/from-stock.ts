import { createConsumer, Outbox } from 'serverless-outbox'
import { step } from './checkout.js'
import { fromStock } from './consumers.js'

const outbox = Outbox.fromEnvironment()

export const handler = createConsumer(fromStock, { StockReserved: step, OutOfStock: step }, { outbox })
