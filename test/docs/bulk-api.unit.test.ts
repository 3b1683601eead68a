import { readFileSync } from 'node:fs'
import DataLoader from 'dataloader'
import { transformSync } from 'esbuild'
import { createConsumer, type OutboxEvent, PermanentError } from 'serverless-outbox'
import { recordConsumer } from 'serverless-outbox/testing'
import { expect, it, vi } from 'vitest'
import { orderChanged, search } from '../../examples/recipes/bulk-api/definitions.js'
import { eventBatch, failures } from '../consumer/set-up.js'
import { capturedOutput } from '../support/output.js'

capturedOutput()

interface Entry {
  readonly _id: string
  readonly version?: number
  readonly version_type?: string
  readonly document: object
}

type Fetch = (url: string, request: { headers: Record<string, string>; body: string }) => Promise<Response>

/** A `_bulk` endpoint. It takes a line with an action and a line with a document for each entry. */
const bulkApi = (statusOf: (entry: Entry) => number) =>
  vi.fn<Fetch>(async (_url, { headers, body }) => {
    if (headers['content-type'] !== 'application/x-ndjson' || !body.endsWith('\n'))
      return new Response(null, { status: 400 })
    const lines = body
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line))
    const entries = lines.flatMap(({ index }, at) =>
      at % 2 === 0 ? { ...index, document: lines[at + 1] } : [],
    )
    return Response.json({ items: entries.map((entry) => ({ index: { status: statusOf(entry) } })) })
  })

/** @param create takes the place of the recipe's `createConsumer` */
function runRecipe(fetch: Fetch, create: unknown = createConsumer) {
  const source = readFileSync('examples/recipes/bulk-api/search.ts', 'utf8')
  const sample = source.replace(/^import .*$/gm, '').replace('export const', 'const')
  const names = { createConsumer: create, PermanentError, DataLoader, search, fetch }
  const code = `${transformSync(sample, { loader: 'ts' }).code}; return handler`
  return new Function(...Object.keys(names), code)(...Object.values(names))
}

/** An index that replaces whole documents. It compares versions only if an entry asks for that. */
function createIndex() {
  const stored = new Map<string, Entry>()
  function save(entry: Entry): number {
    const earlier = stored.get(entry._id)
    if (entry.version_type === 'external' && Number(entry.version) <= Number(earlier?.version)) return 409
    stored.set(entry._id, entry)
    return earlier === undefined ? 201 : 200
  }
  return { stored, fetch: bulkApi(save) }
}

/** The order has an `id` and a `version` of its own, which must not replace the entry's. */
const documentOf = (status: string) => ({ id: 'A-1001', version: 'gift', customer: 'c-1', status })

const changeOf = (aggregateId: string, aggregateVersion: number, status: string): OutboxEvent =>
  orderChanged.create({ aggregateId, aggregateVersion, data: documentOf(status) })

const hundredOrders = () =>
  eventBatch(...Array.from({ length: 100 }, (_, id) => changeOf(String(id), 1, 'paid')))

it("the recipe's DataLoader makes one call for 100 events, and fails only those that the API has refused", async () => {
  const fetch = bulkApi(({ _id }) => ({ 7: 400, 70: 429 })[_id] ?? 201)
  expect(await runRecipe(fetch)(hundredOrders())).toEqual(failures(7, 70))
  expect(fetch).toHaveBeenCalledOnce()
})

it.each([
  ['fails', () => new Response(null, { status: 503 })],
  ['leaves out entries', () => Response.json({ items: [{ index: { status: 201 } }] })],
])('every event comes again if the API %s', async (_, respond) => {
  expect((await runRecipe(async () => respond())(hundredOrders())).batchItemFailures).toHaveLength(100)
})

it('a retried older event and a duplicate both succeed, and leave the newer document', async () => {
  const { stored, fetch } = createIndex()
  const handler = runRecipe(fetch)
  const paid = changeOf('1', 0, 'paid')
  const refunded = changeOf('1', 1, 'refunded')

  fetch.mockResolvedValueOnce(new Response(null, { status: 503 }))
  expect(await handler(eventBatch(paid))).toEqual(failures(0))
  for (const event of [refunded, refunded, paid]) expect(await handler(eventBatch(event))).toEqual(failures())
  expect(fetch).toHaveBeenCalledTimes(4)
  expect([...stored.values()]).toMatchObject([{ _id: '1', version: 1, document: documentOf('refunded') }])
})

it('an event without `aggregateVersion` becomes a dead letter at once, and is not sent', async () => {
  const { fetch } = createIndex()
  const { handler, deadLetters } = runRecipe(fetch, recordConsumer)
  await handler(eventBatch(orderChanged.create({ aggregateId: '1', data: documentOf('paid') })))
  expect(JSON.stringify(deadLetters)).toContain('NoAggregateVersion')
  expect(fetch).not.toHaveBeenCalled()
})
