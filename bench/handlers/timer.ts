import { type ConsumerHandler, createConsumer, Outbox } from 'serverless-outbox'
import { timerDue, timers } from '../skip/definitions.js'

export const handler: ConsumerHandler = createConsumer(
  timers,
  {
    TimerDue: ({ aggregateId, data: { dueAt, failsUntil, ...data } }, tx) => {
      if (Date.now() < failsUntil) throw new Error('This timer still fails')
      const Item = { pk: 'RAN', sk: crypto.randomUUID(), id: aggregateId, dueAt, ranAt: Date.now() }
      tx.put({ TableName: process.env['RESULTS_TABLE'], Item })
      const [next, ...later] = data.later
      if (next === undefined) return
      const timer = { dueAt: next, later, failsUntil }
      tx.publish(timerDue.create({ aggregateId, availableAt: new Date(next), data: timer }))
    },
  },
  // Without jitter, two clouds retry at the same times.
  { outbox: Outbox.fromEnvironment(), random: () => 0.5 },
)
