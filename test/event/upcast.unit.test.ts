import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { defineConsumer, defineEvent, type Upcast } from '../../lib/index.js'
import { recordConsumer } from '../../lib/testing/index.js'
import { emittedWarnings } from '../support/output.js'

const warnings = emittedWarnings()
const warned = [expect.stringMatching(/^OUTBOX_UPCAST_REPEATED: .*`Paid`.*fromVersion/)]

type Data = { amount: number; cents?: number }
type Convert = (data: Data, fromVersion: number) => unknown

/** What the handler of version 3 gets for an amount of 5. */
async function handlerGets(upcast: Convert, version = 1): Promise<unknown> {
  const common = { aggregateType: 'Order', schema: z.looseObject({}) }
  const events = [defineEvent('Paid', { ...common, version: 3, upcast: upcast as Upcast })]
  const got: unknown[] = []
  const { deliver } = recordConsumer(defineConsumer('Books', { events, effects: 'repeatable' }), {
    Paid: ({ data }) => void got.push(data),
  })
  await deliver(defineEvent('Paid', { ...common, version }).create({ aggregateId: '1', data: { amount: 5 } }))
  return got[0]
}

describe('an `upcast` that runs for two versions', () => {
  it.each<[string, Convert, object]>([
    ['multiplies twice', ({ amount }) => ({ amount: amount * 100 }), { amount: 50_000 }],
    ['does so in place', (data) => Object.assign(data, { amount: data.amount * 100 }), { amount: 50_000 }],
    ['loses a renamed field', ({ amount }) => ({ total: amount }), {}],
    ['adds a unit twice', ({ amount }) => ({ amount: `${amount} EUR` }), { amount: '5 EUR EUR' }],
    ['wraps twice', ({ amount }) => ({ amount: [amount] }), { amount: [[5]] }],
  ])('gets a warning if it %s, and keeps its result', async (_, upcast, data) => {
    expect(await handlerGets(upcast)).toEqual(data)
    expect(warnings()).toEqual(warned)
  })

  it('gets a warning if it cannot read its own result', async () => {
    const upcast: Convert = ({ amount }) => ({ total: amount.toFixed(2) })
    await expect(handlerGets(upcast)).rejects.toThrow(TypeError)
    expect(warnings()).toEqual(warned)
  })

  it.each<[string, Convert]>([
    ['takes `fromVersion`', ({ amount }, from) => ({ amount: from === 1 ? amount * 100 : amount + 1 })],
    [
      'converts a field, and then wraps it',
      ({ amount, cents }) => (cents ? { amount: { cents } } : { amount: amount * 100, cents: amount * 100 }),
    ],
    ['counts its steps in a field', (data) => ({ ...data, amount: data.amount + 1 })],
    ['replaces a code in each step', ({ amount }) => ({ amount: amount === 5 ? 'five' : 'FIVE' })],
    ['sets a new value in each run', (data) => ({ ...data, id: crypto.randomUUID() })],
    [
      'renames a field twice',
      ({ amount, cents }) => (cents ? { cents: undefined, total: cents } : { cents: amount }),
    ],
    ['only fills in defaults', (data) => ({ tags: ['old'], since: new Date(0), ...data })],
    ['sets the same values again', (data) => ({ ...data, tags: ['old'], since: new Date(0) })],
    [
      'tells versions by their fields',
      ({ amount, cents }) => (cents ? { total: { cents } } : { cents: amount * 100 }),
    ],
  ])('gets no warning if it %s', async (_, upcast) => {
    await handlerGets(upcast)
    expect(warnings()).toEqual([])
  })
})

it('an `upcast` that runs once needs no `fromVersion`', async () => {
  expect(await handlerGets(({ amount }) => ({ amount: amount * 100 }), 2)).toEqual({ amount: 500 })
  expect(warnings()).toEqual([])
})
