import { describe, expect, it } from 'vitest'
import { compileFilters } from '../../../../local/cloud/lambda/event-source-mapping/mapping-settings.js'
import { passesFilters } from '../../../../local/cloud/lambda/event-source-mapping/queue/queue-records.js'

const MESSAGE = {
  MessageId: '1',
  Body: '{"type":"OrderPlaced","cents":500}',
  Attributes: { ApproximateReceiveCount: '1' },
  MessageAttributes: { region: { DataType: 'String', StringValue: 'eu' } },
}

function passes(message: object, ...patterns: readonly unknown[]): boolean {
  const criteria = { Filters: patterns.map((pattern) => ({ Pattern: JSON.stringify(pattern) })) }
  const filters = compileFilters(criteria)
  return passesFilters({ ...MESSAGE, ...message }, { filters, eventSourceArn: 'arn:aws:sqs:eu-west-1:1:q' })
}

describe('passesFilters', () => {
  it.each([
    ['matches a field of a JSON body', { body: { type: ['OrderPlaced'] } }, true],
    ['matches a number in a JSON body', { body: { cents: [{ numeric: ['>', 499] }] } }, true],
    ['does not match a different value', { body: { type: ['OrderPaid'] } }, false],
    ['matches a system attribute', { attributes: { ApproximateReceiveCount: ['1'] } }, true],
    ['matches a message attribute', { messageAttributes: { region: { stringValue: ['eu'] } } }, true],
    ['does not match a JSON body as text', { body: [MESSAGE.Body] }, false],
  ])('%s', (_name, pattern, expected) => {
    expect(passes({}, pattern)).toBe(expected)
  })

  it('matches a non-JSON body only as text', () => {
    expect(passes({ Body: 'hello' }, { body: ['hello'] })).toBe(true)
    expect(passes({ Body: 'hello' }, { body: { type: ['hello'] } })).toBe(false)
    expect(passes({ Body: '{broken' }, { body: [{ prefix: '{' }] })).toBe(true)
  })

  it('passes a message that matches one of several filters', () => {
    expect(passes({}, { body: { type: ['OrderPaid'] } }, { body: { type: ['OrderPlaced'] } })).toBe(true)
  })

  it('passes every message if there is no filter', () => {
    expect(passes({ Body: 'anything' })).toBe(true)
  })
})
