import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { HOUR, MINUTE, SECOND, setUpSweeper } from '../support/delivery/set-up-sweeper.js'

const dead = {
  obStatus: 'DEAD',
  obDiedAt: '2026-03-01T11:00:00.000Z#death',
  obDeaths: 2,
  obAttempts: 7,
  obFailedAt: '2026-02-28T11:00:00.000Z',
  obError: 'InvalidArgument: it: is bad',
}

describe('sendOwedNotices', () => {
  it('sends a missing notice once, with the history from the row', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.notice, ['a1'], -HOUR, dead)
    await setup.sweep()
    expect(setup.state('a1')).toBe('DEAD/operator')
    const [call] = setup.sqs.commandCalls(SendMessageCommand)
    expect(JSON.parse(String(call?.args[0].input.MessageBody))).toMatchObject({
      errorCode: 'InvalidArgument',
      reason: 'InvalidArgument: it: is bad',
      attempts: 7,
      firstFailedAt: '2026-02-28T11:00:00.000Z',
      diedAt: '2026-03-01T11:00:00.000Z#death',
      deaths: 2,
      event: { eventId: 'a1', detail: { metadata: { eventId: 'a1' } } },
    })
    await setup.sweep()
    expect(setup.sqs.calls()).toHaveLength(1)
  })

  it('waits for as long as the relay may still be sending the notice', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.notice, ['a1'], -59 * SECOND, dead)
    await setup.sweep()
    expect([setup.state('a1'), setup.sqs.calls().length]).toEqual(['DEAD/notice', 0])
    setup.clock.advance(2 * SECOND)
    await setup.sweep()
    expect(setup.state('a1')).toBe('DEAD/operator')
  })

  it('sends notices even while EventBridge is down', async () => {
    const setup = setUpSweeper({}, { healthCheck: () => ({ code: 'Down', message: 'Down' }) })
    setup.write(OWNER.notice, ['a1'], -HOUR, dead)
    await setup.sweep()
    expect(setup.state('a1')).toBe('DEAD/operator')
  })

  it('skips stale index entries of rows that were redriven, reported or deleted', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.notice, ['a1', 'a2', 'a3'], -HOUR, dead)
    setup.index.stale = ['a1', 'a2', 'a3'].map((id) => ({
      key: { partition: 'OUTBOX#thing#a', sort: id },
      shard: String(setup.row(id)['obShard']),
      due: String(setup.row(id)['obDue']),
    }))
    Object.assign(setup.row('a1'), { obStatus: 'PENDING', obShard: 'R#eu-west-1#00', obDue: '9' })
    Object.assign(setup.row('a2'), {
      obShard: String(setup.row('a2')['obShard']).replace(OWNER.notice, OWNER.operator),
    })
    setup.store.items.delete('OUTBOX#thing#a\u0000a3')
    await setup.sweep()
    expect(setup.sqs.calls()).toHaveLength(0)
  })

  it.each([
    ['has no `obDiedAt`', { obDiedAt: undefined }],
    ['has an invalid `obDiedAt`', { obDiedAt: 'yesterday' }],
    ['has a huge `obDiedAt`', { obDiedAt: `2026-03-01T11:00:00.000Z#${'x'.repeat(300_000)}` }],
    ['is not dead', { obStatus: 'PENDING' }],
  ])('counts a row as unreadable, and sends no notice for it, if it %s', async (_, edit) => {
    const setup = setUpSweeper()
    setup.write(OWNER.notice, ['a1'], -HOUR, { ...dead, ...edit })
    setup.write(OWNER.notice, ['a2'], -HOUR, dead)
    await setup.sweep()
    expect(setup.sqs.calls()).toHaveLength(1)
    expect(setup.state('a2')).toBe('DEAD/operator')
    expect(setup.sink.counts).toMatchObject({ RecordsUnreadable: 1 })
  })
})

describe('sendOwedNotices, when the index fails', () => {
  it('still sends the notices of the other partitions', async () => {
    const setup = setUpSweeper()
    const ids = [...'abcdefghijklmnopqrstuvwxyz'].map((name) => `${name}1`)
    for (const id of ids) setup.write(OWNER.notice, [id], -HOUR, dead)
    const failing = setup.row('a1')['obShard']
    setup.index.onPage = ({ shard }) => {
      if (shard === failing) throw Object.assign(new Error('down'), { name: 'InternalServerError' })
    }
    await setup.sweep()
    const ofOthers = ids.filter((id) => !String(setup.row(id)['obShard']).endsWith(String(failing).slice(-3)))
    expect(new Set(ofOthers.map(setup.state))).toEqual(new Set(['DEAD/operator']))
    expect(setup.state('a1')).toBe('DEAD/notice')
    expect(setup.sink.counts).toMatchObject({ SweepsIncomplete: 1 })
  })

  it('stops after a few failures instead of trying every partition', async () => {
    const setup = setUpSweeper()
    setup.index.maxAtOnce = 0
    setup.write(OWNER.notice, ['a1'], -HOUR, dead)
    setup.index.onPage = ({ shard }) => {
      if (shard.startsWith(OWNER.notice))
        throw Object.assign(new Error('down'), { name: 'InternalServerError' })
    }
    await setup.sweep()
    expect(setup.index.asked.filter(({ shard }) => shard.startsWith(OWNER.notice)).length).toBeLessThan(8)
  })
})

describe('sendOwedNotices, when the queue fails', () => {
  it('stops after three failed pages, and sends the notices in a later sweep', async () => {
    const setup = setUpSweeper()
    const names = [...'abcdefghijklmnopqrstuvwxyz']
    for (const name of names) setup.write(OWNER.notice, [`${name}1`], -HOUR, dead)
    setup.sqs.on(SendMessageCommand).rejects(Object.assign(new Error('down'), { name: 'ServiceUnavailable' }))
    await setup.sweep()
    expect(setup.sqs.calls().length).toBeLessThan(12)
    expect(new Set(names.map((name) => setup.state(`${name}1`)))).toEqual(new Set(['DEAD/notice']))
    expect(setup.sink.counts).toMatchObject({ SweepsIncomplete: 1 })

    setup.sqs.on(SendMessageCommand).resolves({})
    await setup.sweep()
    expect(new Set(names.map((name) => setup.state(`${name}1`)))).toEqual(new Set(['DEAD/operator']))
  })

  it('sends the other notices if the queue rejects one', async () => {
    const setup = setUpSweeper()
    const ids = [...'abcdefghijklmnopqrstuvwxyz'].map((name) => `${name}1`)
    for (const id of ids) setup.write(OWNER.notice, [id], -HOUR, dead)
    setup.sqs.on(SendMessageCommand).callsFake(({ MessageBody }: { MessageBody: string }) => {
      if (MessageBody.includes('"eventId": "a1"')) throw new Error('InvalidMessageContents')
      return {}
    })
    await setup.sweep()
    expect(setup.state('a1')).toBe('DEAD/notice')
    expect(new Set(ids.slice(1).map(setup.state))).toEqual(new Set(['DEAD/operator']))
  })

  it('sends the notice later for an event that became a dead letter while the queue was down', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -MINUTE, { obDetail: 'no JSON' })
    setup.sqs.on(SendMessageCommand).rejects(new Error('down'))
    await setup.sweep()
    expect(setup.state('a1')).toBe('DEAD/notice')
    setup.sqs.on(SendMessageCommand).resolves({})
    setup.clock.advance(2 * MINUTE)
    await setup.sweep()
    expect(setup.state('a1')).toBe('DEAD/operator')
  })
})
