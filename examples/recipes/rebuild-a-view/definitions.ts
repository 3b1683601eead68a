import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

export const pointsEarned = defineEvent('PointsEarned', {
  version: 1,
  aggregateType: 'Customer',
  schema: z.object({ points: z.int() }),
})

export const balances = defineConsumer('BalancesV2', {
  events: [pointsEarned],
  effects: 'transaction',
  order: 'fromFirst',
})
