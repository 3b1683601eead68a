// Formats 1 and 2 don't say which transforms the writer has run. Format 3 does. Each recorded event has `total: 5.25`
// and `at: NOON`, after the transforms of its writer's schema.

import { readFileSync } from 'node:fs'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import { describe, expect, it } from 'vitest'
import { createConsumer, defineConsumer, defineEvent } from '../../lib/index.js'
import { capturedOutput, emittedWarnings } from '../support/output.js'
import { type Field, LIBRARIES, toCents, toEuros } from '../support/transforms.js'

capturedOutput()
emittedWarnings()

const TOTALS = {
  plain: 'number',
  toCents: ['number', toCents],
  toEuros: ['number', toEuros],
  rounded: ['number', Math.round],
} satisfies Record<string, Field>
const TIMES = {
  plain: 'string',
  prefixed: ['string', (at: string) => `#${at}`],
  lowerCase: ['string', (at: string) => at.toLowerCase()],
} satisfies Record<string, Field>

interface Recorded {
  readonly format: number
  readonly writer: { readonly total: keyof typeof TOTALS; readonly at: keyof typeof TIMES }
  readonly detail: { readonly data: { readonly total: number; readonly at: string } }
}

const recorded: readonly Recorded[] = JSON.parse(
  readFileSync(new URL('formats/transforms.json', import.meta.url), 'utf8'),
)

const REFUSED = 'refused'

async function handlerGets(
  { detail }: Recorded,
  schema: StandardSchemaV1,
  version: number,
  transforms?: 'writer' | 'consumer',
) {
  const paid = defineEvent('Paid', {
    version,
    aggregateType: 'Order',
    schema,
    transforms,
    upcast: (data) => data,
  })
  let got: unknown
  const consumer = createConsumer(defineConsumer('books', { events: [paid], effects: 'repeatable' }), {
    Paid: ({ data }) => {
      got = data
    },
  })
  return consumer({ 'detail-type': 'Paid', source: 'shop', detail }).then(
    () => got,
    () => REFUSED,
  )
}

describe.each(LIBRARIES)('%s', (_, object) => {
  const schemaOf = ({ total, at }: Recorded['writer']) => object({ total: TOTALS[total], at: TIMES[at] })
  // A consumer of version 2 reads the event through `upcast`.
  const cases = recorded.flatMap((event) =>
    [1, 2].map((version) => ({
      event,
      version,
      name: JSON.stringify([event.format, event.writer, version]),
    })),
  )

  it('a consumer without transforms gets the published data', async () => {
    const schema = schemaOf({ total: 'plain', at: 'plain' })
    expect(cases).toHaveLength(72)
    for (const { event, version, name } of cases)
      expect(await handlerGets(event, schema, version), name).toEqual(event.detail.data)
  })

  it("a consumer with the writer's schema gets the published data, or refuses an event that does not say enough", async () => {
    for (const { event, version, name } of cases) {
      const mayRefuse = event.format < 3 || version > 1
      expect([event.detail.data, ...(mayRefuse ? [REFUSED] : [])], name).toContainEqual(
        await handlerGets(event, schemaOf(event.writer), version),
      )
    }
  })

  it("with `transforms: 'writer'`, that consumer gets the published data of every event", async () => {
    for (const { event, version, name } of cases)
      expect(await handlerGets(event, schemaOf(event.writer), version, 'writer'), name).toEqual(
        event.detail.data,
      )
  })

  it("with `transforms: 'consumer'`, a consumer's own transforms run once on every event", async () => {
    const schema = schemaOf({ total: 'toEuros', at: 'prefixed' })
    for (const { event, version, name } of cases) {
      const { total, at } = event.detail.data
      expect(await handlerGets(event, schema, version, 'consumer'), name).toEqual({
        total: toEuros(total),
        at: `#${at}`,
      })
    }
  })
})
