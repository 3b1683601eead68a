import { createConsumer, Outbox } from 'serverless-outbox'
import { renewals } from './definitions.js'
import { handlers } from './handlers.js'

export const handler = createConsumer(renewals, handlers, { outbox: Outbox.fromEnvironment() })
