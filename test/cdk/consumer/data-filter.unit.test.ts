import { Match } from 'aws-cdk-lib/aws-events'
import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { defineConsumer, defineEvent } from '../../../lib/index.js'
import { handlerFunction, setUpConsumerStack } from '../../support/cdk/consumer-stack.js'

const schema = z.object({
  total: z.object({ currency: z.string() }).nullable(),
  lines: z.array(z.object({ sku: z.string() })),
  by: z.union([z.object({ card: z.string() }), z.object({ iban: z.string() })]),
  labels: z.record(z.string(), z.string()),
  extra: z.looseObject({}),
  item: z.string(),
  converted: z.string().transform((text) => ({ text })),
  'a.b': z.string(),
})
const paid = defineEvent('Paid', { version: 2, aggregateType: 'Order', schema })
const { stack, outbox } = setUpConsumerStack({ definition: { events: [paid] } })

/** Adds a consumer, and returns its warnings and notes. */
function findings(data: object, events: readonly object[] = [paid]): string[] {
  const id = `Consumer${stack.node.children.length}`
  const props = { handler: handlerFunction(stack, id), filter: { data } }
  const definition = defineConsumer(id, { events: events as [typeof paid], effects: 'repeatable' })
  const consumer = outbox.addConsumer(definition, props as never)
  expect(consumer.node.validate()).toEqual([])
  return consumer.node.metadata
    .filter(({ type }) => /warning|info/.test(type))
    .map(({ type, data }) => `${type} ${data}`)
}

const lacks = (path: string, type = 'Paid') =>
  expect.stringMatching(`^aws:cdk:warning .*\`filter.data.${path}\`.*\`${type}\`.*unknownFilterField`)

describe("a consumer's `filter.data`", () => {
  it.each([
    ['Total', { Total: [null] }],
    ['lnies.sku', { lnies: { sku: ['a'] } }],
    ['total.curency', { total: { curency: ['EUR'] } }],
    ['total.curency', { 'total.curency': ['EUR'] }],
    ['lines.id', { lines: { id: [{ exists: true }] } }],
    ['by.cash', { by: { $or: [{ cash: [1] }, { cheque: [1] }] } }],
  ])('gets a warning for %s, which the schema lacks', (path, data) => {
    expect(findings(data)).toEqual([lacks(path)])
  })

  it('gets a warning for the one event type that cannot match', () => {
    const lost = { ...paid, type: 'Lost', schema: z.strictObject({}) }
    expect(findings({ lines: { sku: ['a'] } }, [paid, lost])).toEqual([lacks('lines.sku', 'Lost')])
  })

  it('gets a warning for a field inside a string, if another event can match', () => {
    const open = { ...paid, type: 'Open', schema: z.looseObject({}) }
    expect(findings({ item: { code: ['a'] } }, [paid, open])).toEqual([lacks('item.code')])
  })

  it.each(['currency', 'total.amount', 'time'])(
    "gets a warning for %s, which only the writer's schema may have",
    (path) => {
      expect(findings({ [path]: [1] })).toEqual([lacks(path)])
    },
  )

  it('gets no warning if it can match', () => {
    const data = {
      'total.currency': ['EUR'],
      lines: { sku: ['tea'] },
      by: { iban: [{ prefix: 'DE' }] },
      labels: { any: ['a'] },
      extra: { any: ['a'] },
      converted: { text: ['a'] },
      a: { b: ['a'] },
      absent: ['a', { exists: false }],
      gone: Match.doesNotExist(),
      $or: [{ ofAnotherEvent: [1] }, { total: [null] }],
    }
    expect(findings(data)).toEqual([])
  })

  it('gets no warning if the published fields are unknown', () => {
    const withoutJsonSchema = {
      '~standard': { version: 1, vendor: 'own', validate: (value: unknown) => ({ value }) },
    }
    const events = [
      { ...paid, type: 'Opaque', schema: withoutJsonSchema },
      { ...paid, transforms: 'consumer' },
    ]
    expect(findings({ any: [1] }, events)).toEqual([])
  })

  it('gets a warning if the event has an `upcast`, because it sees older versions as they were', () => {
    expect(findings({ older: [1] }, [{ ...paid, upcast: () => ({}) }])).toEqual([
      expect.stringMatching(/^aws:cdk:warning .*`Paid`.*filterBeforeUpcast/),
    ])
  })
})
