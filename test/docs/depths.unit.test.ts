// The table of depths in docs/writing.md.
import { readFileSync } from 'node:fs'
import { defineEvent, type Outbox } from 'serverless-outbox'
import { recordOutbox } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import * as z from 'zod'

const page = readFileSync(new URL('../../docs/writing.md', import.meta.url), 'utf8').split('\n')
const noted = defineEvent('Noted', { version: 1, aggregateType: 'Note', schema: z.looseObject({}) })

function nest(levels: number): unknown[] {
  return [levels === 1 ? 'leaf' : nest(levels - 1)]
}

const cases: [row: string, name: string, commit: (outbox: Outbox, value: unknown[]) => Promise<unknown>][] = [
  [
    "an item's attribute",
    'an attribute',
    // Its innermost value counts, so it has one list less.
    (outbox, [value]) => outbox.transact((tx) => tx.put({ Item: { pk: 'a', sk: 'b', value } })),
  ],
  [
    "a field of an event's `data`",
    "an event's field",
    (outbox, value) =>
      outbox.transact((tx) => tx.publish(noted.create({ aggregateId: '1', data: { value } }))),
  ],
  [
    '`idempotency.input`',
    'an input',
    (outbox, input) => outbox.transact(() => 1, { idempotency: { key: 'k', input } }),
  ],
  [
    '`idempotency.input`',
    'a result',
    (outbox, result) => outbox.transact(() => result, { idempotency: { key: 'k', input: null } }),
  ],
]

for (const [row, name, commit] of cases)
  it(`${name} can be as deep as the page says, and no deeper`, async () => {
    const levels = Number(page.find((line) => line.startsWith(`| ${row}`))?.split('|')[2])
    expect(levels).toBeGreaterThan(0)

    await commit(recordOutbox().outbox, nest(levels))

    await expect(commit(recordOutbox().outbox, nest(levels + 1))).rejects.toThrow(
      `more than ${levels} levels`,
    )
  })
