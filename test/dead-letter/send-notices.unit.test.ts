import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it } from 'vitest'
import { DeadLetterQueue, sendNotices } from '../../lib/dead-letter/send-notices.js'
import { OWNER } from '../../lib/store/layout.js'
import { DIED_AT, makeDeath } from '../support/delivery/dead-letters.js'
import { MemoryStore } from '../support/delivery/memory-store.js'
import { RecordingSink } from '../support/delivery/recording-sink.js'
import { makeRow, outboxItem } from '../support/delivery/rows.js'
import { FakeClock } from '../support/fake-clock.js'

function setUp(ids: readonly string[]) {
  const clock = new FakeClock()
  const store = new MemoryStore()
  const telemetry = new RecordingSink()
  const client = new SQSClient({ region: 'eu-west-1' })
  const sqs = mockClient(client)
  const deaths = ids.map((id) => {
    const row = makeRow({ aggregateId: 'a', id })
    const item = { ...outboxItem('a', id), obStatus: 'DEAD', obShard: `${OWNER.notice}${row.shard.slice(1)}` }
    store.put(row.key, { ...item, obDiedAt: DIED_AT })
    return makeDeath({}, { row, diedAt: DIED_AT })
  })
  const send = (time = 10_000): Promise<number> =>
    sendNotices(deaths, {
      store,
      clock,
      random: () => 0.5,
      until: clock.now() + time,
      queue: new DeadLetterQueue({ client, queueUrl: 'https://queue' }),
      tableName: 'shop-table',
      telemetry,
    })
  const owners = (): string[] => deaths.map(({ row }) => String(store.get(row.key)?.['obShard']).slice(0, 1))
  return { clock, store, telemetry, sqs, send, owners }
}

const unavailable = Object.assign(new Error('down'), { name: 'ServiceUnavailable' })

describe('sendNotices', () => {
  it('sends the notices first, and then gives the rows to the operator', async () => {
    const { sqs, store, send, owners } = setUp(['1', '2'])
    sqs.on(SendMessageCommand).callsFake(() => {
      expect(owners()).toEqual([OWNER.notice, OWNER.notice])
      return {}
    })
    await send()
    expect(owners()).toEqual([OWNER.operator, OWNER.operator])
    expect(sqs.commandCalls(SendMessageCommand)[0]?.args[0].input.QueueUrl).toBe('https://queue')
    expect(store.applied.map(({ transition }) => transition)).toEqual(['noticeSent', 'noticeSent'])
  })

  it('leaves a failed notice for the sweeper, and sends the others', async () => {
    const { sqs, telemetry, send, owners } = setUp(['1', '2', '3'])
    sqs.on(SendMessageCommand).resolvesOnce({}).rejectsOnce(unavailable).resolves({})
    expect(await send()).toBe(2)
    expect(owners()).toEqual([OWNER.operator, OWNER.notice, OWNER.operator])
    expect(telemetry.counts).toEqual({ NoticesOwed: 1 })
    expect(telemetry.lines).toEqual([
      expect.objectContaining({ level: 'error', eventId: '2', errorCode: 'ServiceUnavailable' }),
    ])
  })

  it('stops at the deadline, so that a hanging queue cannot block the stream', async () => {
    const { clock, sqs, telemetry, send, owners } = setUp(
      Array.from({ length: 20 }, (_, index) => `${index}`),
    )
    sqs.on(SendMessageCommand).callsFake(() => {
      clock.advance(3_000)
      throw unavailable
    })
    await send(10_000)
    expect(sqs.commandCalls(SendMessageCommand).length).toBeLessThanOrEqual(5)
    expect(new Set(owners())).toEqual(new Set([OWNER.notice]))
    expect(telemetry.counts).toEqual({ NoticesOwed: 20 })
  })

  it('does not mark the notice as sent if the row has become a dead letter again', async () => {
    const { sqs, store, send, owners } = setUp(['1'])
    sqs.on(SendMessageCommand).callsFake(() => {
      for (const item of store.items.values()) item['obDiedAt'] = '2026-03-01T13:00:00.000Z#1badcafe'
      return {}
    })
    await send()
    expect(owners()).toEqual([OWNER.notice])
  })

  it('leaves the notice for the sweeper if the row cannot be updated', async () => {
    const { sqs, store, send, owners } = setUp(['1'])
    sqs.on(SendMessageCommand).resolves({})
    store.fail(() => true)
    await send(1_000)
    expect(owners()).toEqual([OWNER.notice])
  })
})
