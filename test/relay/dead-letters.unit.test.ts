import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import { NO_FAILURES, retryFrom, setUpRelay } from '../support/delivery/relay.js'
import { idOf } from '../support/delivery/rows.js'
import { ACCEPTED, each, MALFORMED } from '../support/delivery/scripted-destination.js'

describe('Relay, with a rejected event', () => {
  it('marks the row dead with its history, then sends the notice, and publishes the other events', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'a2', 'b1'])
    setup.answer = each((event) => (idOf(event) === 'a1' ? MALFORMED : ACCEPTED))
    setup.sqs.on(SendMessageCommand).callsFake(() => {
      // The row is the dead letter, so it must be written before the notice is sent.
      expect(setup.state('a1')).toBe('DEAD/notice')
      return {}
    })
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(['a1', 'a2', 'b1'].map(setup.state)).toEqual(['DEAD/operator', 'PUBLISHED', 'PUBLISHED'])
    const row = setup.row('a1')
    expect(row).toMatchObject({
      obDeaths: 1,
      obAttempts: 1,
      obFailedAt: '2026-03-01T12:00:00.010Z',
      obError: 'MalformedDetail: Detail is malformed.',
      obDetail: expect.stringContaining('a1'),
    })
    expect(row['expiresAt']).toBeUndefined()
    expect(row['obDue']).toBe(row['obDiedAt'])

    const [call] = setup.sqs.commandCalls(SendMessageCommand)
    const body: unknown = JSON.parse(String(call?.args[0].input.MessageBody))
    expect(body).toMatchObject({
      diedAt: row['obDiedAt'],
      errorCode: 'MalformedDetail',
      reason: 'MalformedDetail: Detail is malformed.',
      attempts: 1,
      row: { table: 'shop-table', partitionKey: 'OUTBOX#thing#a', sortKey: 'a1' },
      event: { eventId: 'a1', detail: { metadata: { eventId: 'a1' } } },
    })
    expect(setup.sink.counts).toEqual({ EventsPublished: 2, EventsRejected: 1 })
    expect(setup.sink.lines).toEqual([
      expect.objectContaining({ level: 'error', eventId: 'a1', errorCode: 'MalformedDetail' }),
    ])
  })

  it('leaves the notice to the sweeper if the queue is down, and does not block the stream', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'], {})
    setup.answer = each((event) => (idOf(event) === 'a1' ? MALFORMED : ACCEPTED))
    setup.sqs.on(SendMessageCommand).rejects(Object.assign(new Error('down'), { name: 'ServiceUnavailable' }))
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(['a1', 'b1'].map(setup.state)).toEqual(['DEAD/notice', 'PUBLISHED'])
    expect(setup.sink.counts).toEqual({ EventsPublished: 1, EventsRejected: 1, NoticesOwed: 1 })
  })

  it('sends no notice if the row could not be marked dead', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1'])
    setup.answer = each(() => MALFORMED)
    setup.store.fail(({ transition }) => transition === 'die')
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
    expect(setup.sqs.commandCalls(SendMessageCommand)).toEqual([])
    expect([setup.state('a1'), setup.sink.counts]).toEqual(['PENDING/relay', {}])
  })

  it('sends no notice if another worker has taken the row', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1'])
    setup.answer = each(() => {
      setup.row('a1')['obDue'] = '2026-03-01T12:30:00.000Z#claimed'
      return MALFORMED
    })
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.state('a1')).toBe('PENDING/relay')
    expect(setup.sqs.commandCalls(SendMessageCommand)).toEqual([])
  })

  it('sends no second notice when the record is retried', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1'], { obDetail: 'no JSON' })
    await setup.handle(records)
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.row('a1')['obDeaths']).toBe(1)
    expect(setup.sqs.commandCalls(SendMessageCommand)).toHaveLength(1)
    expect(setup.destination.calls).toEqual([])
  })
})
