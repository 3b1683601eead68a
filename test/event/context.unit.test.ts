import { AsyncResource } from 'node:async_hooks'
import { expect, it } from 'vitest'
import { defineConsumer } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'
import { emittedWarnings } from '../support/output.js'

const warnings = emittedWarnings()
type Job = () => unknown

/** Runs every job in the asynchronous context of its first caller, like a worker that starts on first use. */
function sharedWorker(): (job: Job) => Promise<unknown> {
  let worker: AsyncResource | undefined
  return async (job) => {
    worker ??= new AsyncResource('worker')
    return worker.runInAsyncScope(job)
  }
}

/** Two tenants' events arrive one after the other. Each handler publishes through the same worker. */
async function publishedThroughWorker(prepare: (job: Job) => Job, { firstThrows = false } = {}) {
  const run = sharedWorker()
  const { outbox, events } = recordOutbox({ contextKeys: ['tenant'] })
  const jobs = defineConsumer('Jobs', { events: [orderPaid], effects: 'repeatable' })
  const { deliver } = recordConsumer(jobs, {
    OrderPaid: async ({ aggregateId }) => {
      await run(prepare(() => outbox.transact((tx) => tx.publish(payment(aggregateId)))))
      if (firstThrows && aggregateId === 'acme') throw new Error('No')
    },
  })
  const causes = ['acme', 'globex'].map((tenant) =>
    orderPaid.create({ aggregateId: tenant, context: { tenant }, data: { cents: 1, currency: 'EUR' } }),
  )
  for (const cause of causes) await deliver(cause).catch(() => undefined)
  return {
    inherited: events.map(({ metadata }) => [metadata['context'], metadata['causationId']]),
    ofCauses: causes.map(({ context, eventId }) => [context, eventId]),
  }
}

it.each([false, true])(
  'an event from a shared worker inherits nothing from a finished handler (the handler threw: %s)',
  async (firstThrows) => {
    const { inherited, ofCauses } = await publishedThroughWorker((job) => job, { firstThrows })
    expect(inherited).toEqual([ofCauses[0], [undefined, undefined]])
  },
)

it('a job that is wrapped in AsyncResource.bind inherits from the handler that submitted it', async () => {
  const { inherited, ofCauses } = await publishedThroughWorker((job) => AsyncResource.bind(job))
  expect(inherited).toEqual(ofCauses)
  expect(warnings()).toEqual([])
})

it("a bound job's `enqueue` uses the transaction that submitted the job", async () => {
  const run = sharedWorker()
  const { outbox, events } = recordOutbox()
  const enqueue = (id: string) => run(AsyncResource.bind(() => outbox.enqueue(payment(id))))
  let declined: Promise<unknown> | undefined
  const paid = outbox.transact(async () => {
    await enqueue('paid')
    await declined
  })
  declined = outbox
    .transact(async () => {
      await enqueue('declined')
      throw new Error('No')
    })
    .catch(() => undefined)
  await paid
  expect(events).toMatchObject([{ aggregateId: 'paid' }])
})
