import { createConsumer, Outbox } from 'serverless-outbox'
import { step } from './checkout.js'
import { fromShop } from './consumers.js'

const outbox = Outbox.fromEnvironment()

export const handler = createConsumer(fromShop, { PaymentReceived: step, DeadlinePassed: step }, { outbox })
