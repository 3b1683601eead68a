import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { invocationPayloads } from '../../../../local/cloud/lambda/event-source-mapping/queue/queue-records.js'

const ARN = 'arn:aws:sqs:eu-west-1:000000000000:orders'
/** The size of an event with one record that has an empty body and no message ID. */
const SMALLEST_EVENT = JSON.stringify({ Records: [JSON.parse(recordsOf('')[0] ?? '')] }).length

function recordsOf(...bodies: readonly string[]): string[] {
  return invocationPayloads(
    bodies.map((Body) => ({ Body })),
    ARN,
  ).flatMap(({ text }) => JSON.parse(text).Records.map((record: unknown) => JSON.stringify(record)))
}

describe('invocationPayloads', () => {
  it('returns one payload when all messages fit', () => {
    const [payload, ...others] = invocationPayloads([{ Body: 'a' }, { Body: 'b' }], ARN)
    expect(others).toEqual([])
    expect(JSON.parse(payload?.text ?? '')).toMatchObject({ Records: [{ body: 'a' }, { body: 'b' }] })
  })

  it('splits messages in order, stays within the limit, and loses none', () => {
    const bodies = fc.array(fc.string({ unit: 'grapheme', maxLength: 80 }), { minLength: 1, maxLength: 30 })
    fc.assert(
      fc.property(bodies, fc.integer({ min: SMALLEST_EVENT + 1000, max: 6000 }), (texts, maximum) => {
        const messages = texts.map((Body) => ({ Body }))
        const payloads = invocationPayloads(messages, ARN, maximum)
        expect(payloads.flatMap((payload) => payload.messages)).toEqual(messages)
        for (const { text } of payloads) expect(Buffer.byteLength(text)).toBeLessThanOrEqual(maximum)
        const records = payloads.flatMap(({ text }) => JSON.parse(text).Records)
        expect(records.map(({ body }: { body: string }) => body)).toEqual(texts)
      }),
    )
  })

  it('splits ten messages of 1 MB into six and four', () => {
    const messages = Array.from({ length: 10 }, () => ({ Body: 'x'.repeat(1_000_000) }))
    expect(invocationPayloads(messages, ARN).map((payload) => payload.messages.length)).toEqual([6, 4])
  })
})
