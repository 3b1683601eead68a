import { describe, expect, it } from 'vitest'
import { anythingGoes } from '../support/events.js'

function create(input: Record<string, unknown>): ReturnType<typeof anythingGoes.create> {
  return anythingGoes.create({ aggregateId: '1', data: {}, ...input } as never)
}

describe('`create`', () => {
  it("returns the input's values, the current time, and an ID that sorts by time", () => {
    const before = new Date().toISOString()
    const event = create({
      aggregateId: 'order#1',
      aggregateVersion: 0,
      correlationId: 'c',
      causationId: 'k',
      context: { tenant: 'a' },
      traceparent: '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01',
    })
    expect(event).toEqual({
      eventId: expect.stringMatching(/^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/),
      eventType: 'AnythingGoes',
      schemaVersion: 3,
      aggregateType: 'Thing',
      aggregateId: 'order#1',
      aggregateVersion: 0,
      occurredAt: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/),
      correlationId: 'c',
      causationId: 'k',
      context: { tenant: 'a' },
      traceparent: '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01',
      data: {},
      dataText: '{}',
    })
    expect(event.occurredAt >= before).toBe(true)
    expect(create({}).eventId > event.eventId).toBe(true)
  })

  it.each([
    '00-4BF92F3577B34DA6A3CE929D0E0E4736-00f067aa0ba902b7-01',
    '00-00000000000000000000000000000000-00f067aa0ba902b7-01',
    '00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01',
    'ff-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01',
    '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7',
    'trace',
    7,
  ])('drops the malformed traceparent %j, and still creates the event', (traceparent) => {
    expect(create({ traceparent }).traceparent).toBeUndefined()
  })
})
