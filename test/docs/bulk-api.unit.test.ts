import DataLoader from 'dataloader'
import { transformSync } from 'esbuild'
import { type ConsumerHandler, createConsumer, defineConsumer } from 'serverless-outbox'
import { expect, it, vi } from 'vitest'
import { eventBatch, failures } from '../consumer/set-up.js'
import { capturedOutput } from '../support/output.js'
import { BULK_URL, orderPaid } from './contexts/docs/batches.js'
import { sampleWith } from './stack-samples.js'

capturedOutput()

function runPage(fetch: unknown) {
  const sample = sampleWith('docs/batches.md', 'new DataLoader').replace('export const', 'const')
  const names = { DataLoader, createConsumer, defineConsumer, orderPaid, BULK_URL, fetch }
  const code = `${transformSync(sample, { loader: 'ts' }).code}; return handler`
  const handler: ConsumerHandler = new Function(...Object.keys(names), code)(...Object.values(names))
  const order = (_: unknown, id: number) => orderPaid.create({ aggregateId: String(id), data: { cents: 1 } })
  return handler(eventBatch(...Array.from({ length: 100 }, order)))
}

it("the page's DataLoader makes one call for 100 events, and fails only those that the API has refused", async () => {
  const fetch = vi.fn(async (_url, { body }) =>
    Response.json(
      JSON.parse(body).map(({ id }: { id: string }) => (['7', '70'].includes(id) ? { error: 'no' } : {})),
    ),
  )
  expect(await runPage(fetch)).toEqual(failures(7, 70))
  expect(fetch).toHaveBeenCalledOnce()
})

it.each([
  ['fails', () => new Response(null, { status: 503 })],
  ['leaves out entries', () => Response.json([{}])],
])('every event comes again if the API %s', async (_, respond) => {
  expect((await runPage(async () => respond())).batchItemFailures).toHaveLength(100)
})
