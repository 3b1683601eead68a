// One cloud on the classic bus, with an archive, loses events in one way after another.

import {
  DescribeRuleCommand,
  DisableRuleCommand,
  EnableRuleCommand,
  PutRuleCommand,
} from '@aws-sdk/client-eventbridge'
import { DeleteCommand, PutCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { DEFAULT_KEYS } from '../../../../lib/environment.js'
import { MAX_TRANSIT_MS } from '../../../commands/shared/consumers/queue-backlog.js'
import * as consumerModule from '../../../commands/shared/deployment/consumer.js'
import { putDropRecord } from '../../../commands/shared/events/drop-records.js'
import { orderEvent } from './definitions.js'
import { countsIn, type Deployed, missingIn, order, setUp } from './set-up.js'

const types = ['Placed']
const SHIPPING: Deployed = { name: 'Shipping', types, filter: { data: { total: [{ exists: true }] } } }
const VIEW: Deployed = { name: 'View', types, order: 'fromFirst' }
const MAIL: Deployed = { name: 'Mail', types: ['Sent'], effects: 'outside', fifo: true, isInTeam: true }

const { cloud, documents, events, assembly, cli, must, verify, commit, publish, purge, repair, effects } =
  await setUp({ archive: true }, [SHIPPING, VIEW, MAIL])

function ruleOf(path: string) {
  const [EventBusName, Name] = cloud.physicalId(`${path}/Rule`).split('|')
  return { EventBusName, Name }
}

async function loseAt(path: string, ...lost: Parameters<typeof publish>): Promise<void> {
  await events.send(new DisableRuleCommand(ruleOf(path)))
  await publish(...lost)
  await events.send(new EnableRuleCommand(ruleOf(path)))
}

describe('a healthy app', () => {
  it('is complete, and shows what nobody wants', async () => {
    await publish(
      order('Placed', 'a', 1),
      order('Sent', 'a', 2),
      order('Renamed', 'a', 3),
      order('Placed', 'a', 4, {}),
    )
    const result = await verify()
    expect(result).toMatchObject({
      code: 0,
      complete: true,
      events: 4,
      unwanted: [{ type: 'Renamed', schemaVersion: 1, events: 1 }],
    })
    expect(countsIn(result)).toEqual({
      Mail: { handled: 1 },
      Shipping: { handled: 1 },
      View: { handled: 2, noHandler: 2 },
    })
  })

  it('misses nothing while events are retried, held, dead, dropped or in a backlog', async () => {
    await must('pause', '--consumer', 'Mail')
    const failsUntil = cloud.clock.now() + 60_000
    await publish(
      order('Placed', 'b', 1, { total: 5, failsUntil }),
      order('Placed', 'b', 2),
      order('Sent', 'c', 1),
      order('Placed', 'bad', 1, { total: 5, isBad: true }),
    )
    await must('drop', '--consumer', 'Shipping', '--all')
    const result = await verify()
    await must('resume', '--consumer', 'Mail')
    await cloud.clock.advance('5m')

    expect(result).toMatchObject({ code: 0, complete: false, missing: 0 })
    expect(countsIn(result)).toEqual({
      Mail: { unknown: 1 },
      Shipping: { handled: 1, dropped: 1, unknown: 1 },
      View: { held: 1, dead: 1, noHandler: 1, unknown: 1 },
    })
    expect(await verify()).toMatchObject({ code: 0, complete: true })
  })

  it('fails for a role that cannot read the consumers, and names each', async () => {
    const { code, complete, consumers } = await verify([], { role: 'Shop/Stranger' })
    expect({ code, complete }).toEqual({ code: 1, complete: false })
    expect(consumers.map(({ name }) => name).sort()).toEqual(['Mail', 'Shipping', 'View'])
    for (const { error } of consumers) expect(error).toContain('grant')
  })
})

it('is not complete while a paused outbox has an overdue event', async () => {
  await must('pause')
  await publish(order('Placed', 'paused', 1))
  await cloud.clock.advance('6m')
  const result = await verify()
  await must('resume')
  await cloud.clock.advance('30s')
  expect(result).toMatchObject({
    code: 0,
    events: 0,
    complete: false,
    gaps: [expect.stringContaining('--status pending')],
  })
  expect(await verify()).toMatchObject({ events: 1, complete: true })
})

describe('finds and repairs', () => {
  it('a rule that was off, also for a consumer that ignores replays', async () => {
    const lost = order('Placed', 'd', 1)
    await loseAt('Shop/Outbox/Shipping', lost, order('Placed', 'filtered', 1, {}))
    await publish(order('Placed', 'e', 1))
    const { code, out } = await cli(['verify'])
    expect(code).toBe(1)
    expect(out).toMatch(/^Shipping +1 handled, 1 MISSING$/m)
    expect(out).toContain(`Placed  Order/d  ${lost.eventId}`)
    await repair()
    expect(await effects('Shipping', 'd')).toEqual([1])
    expect(await effects('Shipping', 'filtered')).toEqual([])
  })

  it('a scheduled event, by when it was published', async () => {
    const availableAt = new Date(cloud.clock.now() + 30_000)
    await publish(orderEvent('Placed').create({ aggregateId: 'late', data: { total: 5 }, availableAt }))
    const until = new Date(cloud.clock.now()).toISOString()
    await events.send(new DisableRuleCommand(ruleOf('Shop/Outbox/Shipping')))
    await cloud.clock.advance('6m')
    await events.send(new EnableRuleCommand(ruleOf('Shop/Outbox/Shipping')))
    expect(await verify(['--until', until])).toMatchObject({ code: 0, events: 0 })
    expect(missingIn(await verify())).toEqual({ Shipping: ['late'] })
  })

  it('a pattern that was edited by hand, which does not fool `history` either', async () => {
    const rule = ruleOf('Shop/Outbox/Shipping')
    const { EventPattern = '', Description } = await events.send(new DescribeRuleCommand(rule))
    const put = (pattern: string) =>
      events.send(new PutRuleCommand({ ...rule, Description, EventPattern: pattern }))
    await put(EventPattern.replace('Placed', 'Plaiced'))
    onTestFinished(async () => void (await put(EventPattern)))
    await publish(order('Placed', 'f', 1))
    const result = await verify()
    expect(missingIn(result)).toEqual({ Shipping: ['f1'] })
    expect(result).toMatchObject({
      complete: false,
      gaps: [expect.stringContaining('live pattern of Shipping')],
    })
    const history = JSON.parse((await cli(['history', 'Order/f', '--json'])).out)
    expect(history.events[0].consumers).toMatchObject([
      { state: 'notMeant' },
      { name: 'Shipping', state: 'notHandled' },
      { state: 'handled' },
    ])
  })

  it("a purged FIFO queue in another stack, in order and within SQS's five minutes of deduplication", async () => {
    await must('pause', '--consumer', 'Mail')
    await publish(...[1, 2, 3].map((version) => order('Sent', 'g', version)))
    await purge('Team/Mail')
    await publish(order('Sent', 'waits', 1))
    const result = await verify(['--consumer', 'Mail', '--resend', '--yes'])
    await must('resume', '--consumer', 'Mail')
    await cloud.clock.advance('30s')

    expect(missingIn(result)).toEqual({ Mail: ['g1', 'g2', 'g3', 'waits1'] })
    expect(result.consumers).toMatchObject([{ lostAtLeast: 3 }])
    expect(await effects('Mail', 'g')).toEqual([1, 2, 3])
    expect(await effects('Mail', 'waits')).toEqual([1])
  })

  it('what held events wait for, even without a handler, but not what was skipped', async () => {
    await loseAt(
      'Shop/Outbox/View',
      order('Placed', 'h', 1),
      order('Renamed', 'h', 2),
      order('Placed', 'i', 1),
    )
    await publish(order('Placed', 'h', 3), order('Placed', 'h', 4))
    await must('skip', 'Order/i', '--consumer', 'View', '--to', '2', '--force')
    const result = await verify()
    expect(countsIn(result)['View']).toEqual({ missing: 2, held: 2, skipped: 1 })
    await repair()
    await cloud.clock.advance('2m')
    expect(await effects('View', 'h')).toEqual([1, 3, 4])
  })

  it('a gap whose held event was purged, which it does not call accounted for', async () => {
    await loseAt('Shop/Outbox/View', order('Placed', 'q', 1))
    await publish(order('Placed', 'q', 2))
    await purge('Shop/Outbox/View')
    // `verify` stops once the gap is proven. By then, the held event must be old enough for SQS to count its message.
    await cloud.clock.advance(MAX_TRANSIT_MS)
    expect(countsIn(await verify(['--resend', '--yes']))['View']).toEqual({ missing: 1, unknown: 1 })
    await cloud.clock.advance('5s')
    expect(await effects('View', 'q')).toEqual([1, 2])
  })

  it('a table that was restored to before an event', async () => {
    const lost = order('Placed', 'j', 1)
    await publish(lost)
    for (const Key of [
      { pk: `INBOX#Shipping#${lost.eventId}`, sk: 'INBOX' },
      { pk: 'Shipping', sk: 'j' },
    ])
      await documents.send(new DeleteCommand({ TableName: cloud.physicalId('Shop/Work'), Key }))
    await repair()
    expect(await effects('Shipping', 'j')).toEqual([1])
  })
})

describe('--resend', () => {
  it('sends nothing in a dry run, or without a yes', async () => {
    await loseAt('Shop/Outbox/Shipping', order('Placed', 'k', 1))
    expect(await verify(['--resend', '--dry-run'])).toMatchObject({ code: 1, dryRun: true, missing: 1 })
    expect(await cli(['verify', '--resend'], { ask: async () => 'n' })).toMatchObject({ code: 1 })
    await cloud.clock.advance('2s')
    expect(await effects('Shipping', 'k')).toEqual([])
  })

  it('warns, or sends nothing without a Node runtime, until a record shows that the inbox is in use', async () => {
    const plan = async () => {
      const { out, error } = await cli(['verify', '--resend', '--dry-run', '--consumer', 'Shipping'])
      return out + error
    }
    const countsWith = async (runtime?: string) => {
      const { describeConsumer } = consumerModule
      const spy = vi.spyOn(consumerModule, 'describeConsumer')
      spy.mockImplementation(async (...args) => ({ ...(await describeConsumer(...args)), runtime }))
      return countsIn(await verify(['--consumer', 'Shipping']).finally(() => spy.mockRestore()))['Shipping']
    }
    await loseAt('Shop/Outbox/Shipping', order('Placed', 'unrecorded', 1))
    expect(await plan()).toContain('createConsumer')
    expect(await countsWith('python3.13')).toEqual({ unknown: 1 })
    await publish(order('Placed', 'recorded', 1))
    expect(await plan()).not.toContain('createConsumer')
    expect(await countsWith(undefined)).toEqual({ handled: 1, missing: 1 })
  })

  it('leaves out what was erased or dropped while it asked', async () => {
    const dropped = order('Placed', 'dropped', 1)
    await loseAt('Shop/Outbox/Shipping', order('Placed', 'erased', 1), dropped, order('Placed', 'kept', 1))
    const table = {
      name: (await verify()).outbox,
      tableName: cloud.physicalId('Shop/Outbox/Table'),
      keys: DEFAULT_KEYS,
    }
    const ask = async () => {
      await must('erase', 'Order/erased', '--undelivered')
      const { eventId, aggregateType, aggregateId } = dropped
      const record = { eventId, aggregateType, aggregateId, eventType: null, messageId: null, reason: null }
      await documents.send(
        new PutCommand(
          putDropRecord(table, { ...record, consumer: 'Shipping', droppedAt: 'now', droppedBy: 'me' }),
        ),
      )
      return 'y'
    }
    expect(await verify(['--resend'], { ask })).toMatchObject({
      code: 0,
      missing: 3,
      resent: [{ sent: 1, leftOut: 2 }],
    })
    await cloud.clock.advance('2s')
    expect(await Promise.all(['erased', 'dropped', 'kept'].map((id) => effects('Shipping', id)))).toEqual([
      [],
      [],
      [1],
    ])
  })

  it('can be interrupted and repeated, and leaves a record that no replay continues', async () => {
    await loseAt('Team/Mail', ...[1, 2, 3].map((version) => order('Sent', 'm', version)))
    const stop = cloud.intercept((call, next) => {
      if (call.operation === 'SendMessageBatch') process.listeners('SIGINT').at(-1)?.('SIGINT')
      return next()
    })
    const { code, resent } = await verify(['--resend', '--yes']).finally(stop)
    expect({ code, resent }).toMatchObject({ code: 1, resent: [{ state: 'interrupted', sent: 1 }] })
    const [record] = JSON.parse((await cli(['replay', '--history', '--json'])).out).replays
    expect(record).toMatchObject({
      id: resent?.[0]?.id,
      to: 'Team/Mail',
      sent: 1,
      by: expect.stringMatching(/^arn:/),
    })
    expect(await cli(['replay', '--resume', record.id, '--yes'])).toMatchObject({
      code: 1,
      error: expect.stringMatching(/verify --resend --since \d\S+Z --until \d\S+Z/),
    })
    await repair()
    expect(await effects('Mail', 'm')).toEqual([1, 2, 3])
  })
})

// Each test starts with what the one before it has deployed.
describe('across deployments', () => {
  const both = { types: ['Placed', 'Paid'] }
  const WIDER = [
    { ...SHIPPING, ...both, dropsResult: true },
    { ...VIEW, ...both },
  ]

  /** Publishes as a writer that goes live with the deployment's first change. */
  function writerFirst(id: string): () => Promise<void> {
    let done: Promise<void> | undefined
    const write = async () => {
      await commit(order('Paid', id, 1), order('Placed', id, 2))
      await vi.waitFor(async () => expect(await effects('View', id)).toEqual([2]), 60_000)
    }
    return () => (done ??= write())
  }

  it('a type that the writer published first is missing, but not if that deployment was rolled back', async () => {
    const next = assembly([...WIDER, MAIL])
    const write = writerFirst('rolled')
    const fail = async ({ phase }: { phase: string }) => {
      await write()
      if (phase === 'apply') throw new Error('The deployment fails')
    }
    await expect(cloud.deploy(next, { onChange: fail })).rejects.toThrow()
    await cloud.clock.advance('5s')
    expect(await verify()).toMatchObject({ code: 0, complete: true })

    await cloud.deploy(next, { onChange: writerFirst('n') })
    await cloud.clock.advance('2m')
    const result = await verify(['--resend', '--yes'])
    expect(missingIn(result)).toEqual({ Shipping: ['n1'], View: ['n1'] })
    await cloud.clock.advance('5s')
    expect(countsIn(await verify())).toMatchObject({
      Shipping: { handled: 3, earlier: 1 },
      View: { handled: 3, earlier: 1 },
    })
    expect(await effects('View', 'n')).toEqual([2, 1])
  })

  it("a failure that the function's wrapper swallowed is missing", async () => {
    await publish(order('Placed', 'o', 1, { total: 5, failsUntil: cloud.clock.now() + 60_000 }))
    await cloud.clock.advance('3m')
    expect(missingIn(await verify())).toEqual({ Shipping: ['o1'] })
    await repair()
    expect(await effects('Shipping', 'o')).toEqual([1])
  })

  it('nothing is missing for a new consumer, for one without an inbox, or after `effects` changed', async () => {
    await publish(order('Sent', 'p', 1))
    const added = { name: 'Added', types: ['Sent'] }
    const next = assembly([
      ...WIDER,
      { ...MAIL, effects: 'transaction' },
      added,
      { ...added, name: 'Log', effects: 'repeatable' },
    ])
    // As in a migration, other code handles this one while the new consumer is deployed.
    let during: Promise<void> | undefined
    const write = async () => {
      await commit(order('Sent', 'p', 2))
      await vi.waitFor(async () => expect(await effects('Mail', 'p')).toEqual([1, 2]), 60_000)
    }
    await cloud.deploy(next, { onChange: () => (during ??= write()) })
    await cloud.clock.advance('2s')
    const result = await verify(['--resend'])
    expect(result).toMatchObject({ code: 0, complete: false, resent: [] })
    expect(countsIn(result)).toMatchObject({
      Added: { earlier: 2 },
      Log: { unknown: 2 },
      Mail: { handled: 2 },
    })
    expect(result.consumers.find(({ name }) => name === 'Mail')?.withFormerEffects).toBe(2)
  })

  it('events from before and after a move are missing, because the inbox has stayed', async () => {
    await loseAt('Shop/Outbox/Added', order('Sent', 'r', 1))
    await cloud.deploy(assembly([{ name: 'Added', types: ['Sent'], isInTeam: true }]))
    await cloud.clock.advance('5s')
    await loseAt('Team/Added', order('Sent', 'r', 2))
    const result = await verify()
    expect(countsIn(result)).toEqual({ Added: { missing: 2 } })
    expect(missingIn(result)).toEqual({ Added: ['r1', 'r2'] })
  })
})
