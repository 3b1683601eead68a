import DataLoader from 'dataloader'
import { createConsumer, PermanentError } from 'serverless-outbox'
import { search } from './definitions.js'

/** It ends in `/<index>/_bulk`. */
const BULK_URL = String(process.env['BULK_URL'])

const saves = new DataLoader(
  async (entries: readonly { id: string; version: number; document: object }[]) => {
    // With an external version, the index refuses a retried older event, and keeps the newer document.
    const lines = entries.flatMap(({ id, version, document }) => [
      { index: { _id: id, version, version_type: 'external' } },
      document,
    ])
    const response = await fetch(BULK_URL, {
      method: 'POST',
      headers: { 'content-type': 'application/x-ndjson' },
      body: lines.map((line) => `${JSON.stringify(line)}\n`).join(''),
    })
    if (!response.ok) throw new Error(`The index answered ${response.status}`)
    const { items } = (await response.json()) as { items: { index: { status: number } }[] }
    // 409 means that the index already has this version, or a newer one.
    return items.map(({ index: { status } }) =>
      status < 300 || status === 409 ? undefined : new Error(`The index answered ${status} for a document`),
    )
  },
  { cache: false, batchScheduleFn: (send) => setTimeout(send, 20) },
)

export const handler = createConsumer(
  search,
  {
    OrderChanged: async ({ aggregateId, aggregateVersion, data }) => {
      if (aggregateVersion === undefined) throw new PermanentError('NoAggregateVersion')
      await saves.load({ id: aggregateId, version: aggregateVersion, document: data })
    },
  },
  { concurrency: 100 },
)
