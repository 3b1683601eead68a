import { DeleteTableCommand } from '@aws-sdk/client-dynamodb'
import { DisableRuleCommand, EnableRuleCommand } from '@aws-sdk/client-eventbridge'
import { GetCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { AwsError, type ResourceChange } from 'serverless-outbox/local'
import { expect, it, onTestFinished, vi } from 'vitest'
import { OwnerIndex } from '../../../../lib/store/owner-index.js'
import { orderEvent } from '../verify/definitions.js'
import { type Deployed, order, setUp } from '../verify/set-up.js'

const BIG: Deployed = { name: 'Big', types: ['Placed'], filter: { data: { total: [{ numeric: ['>', 1] }] } } }
const MAIL: Deployed = { name: 'Mail', types: ['Sent'], effects: 'outside', fifo: true, isInTeam: true }
const CACHE: Deployed = { name: 'Cache', types: ['Seen'], effects: 'repeatable' }
const VIEW: Deployed = { name: 'View', types: ['Placed'], order: 'fromFirst' }

const { cloud, documents, events, assembly, cli, must, commit, publish, purge, effects } = await setUp(
  { archive: true },
  [BIG, MAIL, CACHE],
)

const now = () => new Date(cloud.clock.now()).toISOString()
/** An event takes its time from this process, whose clock is not the cloud's. */
const placed = (...args: Parameters<typeof order>) => {
  vi.setSystemTime(cloud.clock.now())
  const event = order(...args)
  vi.useRealTimers()
  return event
}

async function replay(words: readonly string[], role = 'Shop/OnCall') {
  const { code, out, error } = await cli(['replay', ...words, '--json', '--yes'], { role })
  await cloud.clock.advance('20s')
  expect(out, error).not.toBe('')
  return { code, error, ...JSON.parse(out) }
}

const fill = (name: string, ...words: string[]) => replay(['--to', name, ...words])

async function whileBigIsOff(work: () => Promise<unknown>): Promise<void> {
  const [EventBusName, Name] = cloud.physicalId('Shop/Outbox/Big/Rule').split('|')
  await events.send(new DisableRuleCommand({ EventBusName, Name }))
  await work()
  await events.send(new EnableRuleCommand({ EventBusName, Name }))
}

it('leaves out what is filtered, of another type, handled or dropped', async () => {
  const since = now()
  await publish(placed('Placed', 'done', 1), placed('Placed', 'bad', 1, { total: 5, isBad: true }))
  await must('drop', '--consumer', 'Big', '--all')
  await whileBigIsOff(() =>
    publish(
      placed('Placed', 'lost', 1),
      placed('Placed', 'small', 1, { total: 1 }),
      placed('Other', 'lost', 2),
    ),
  )

  const leftOut = { unwanted: 2, handled: 1, dropped: 1 }
  expect(await fill('Big', '--since', since, '--dry-run')).toMatchObject({ code: 0, events: 1, leftOut })
  expect(await fill('Big', '--since', since)).toMatchObject({ code: 0, sent: 1, leftOut })
  expect([await effects('Big', 'lost'), await effects('Big', 'small')]).toEqual([[1], []])
  expect(await fill('Big', '--since', since)).toMatchObject({ code: 0, sent: 0 })
})

it('leaves out the same when it is resumed, and an earlier release finds no consumer in its record', async () => {
  await whileBigIsOff(() => publish(placed('Placed', 'r', 1), placed('Placed', 'r', 2, { total: 1 })))
  const allow = cloud.intercept((call, next) => {
    if (call.operation === 'SendMessageBatch') throw new AwsError('AccessDenied', 'no')
    return next()
  })
  const { id, state, outbox } = await fill('Big', '--aggregate', 'Order/r').finally(allow)
  expect(state).toBe('failed')
  const Key = { pk: `OUTBOX-REPLAY#${outbox}`, sk: id }
  const { Item } = await documents.send(
    new GetCommand({ TableName: cloud.physicalId('Shop/Outbox/Table'), Key }),
  )
  expect(Item?.['outboxReplay'].plan.consumer.name).toBe('Big --subscribed')
  expect(await replay(['--resume', id])).toMatchObject({
    code: 0,
    sent: 1,
    to: 'Shop/Big',
    leftOut: { unwanted: 1 },
  })
  expect(await effects('Big', 'r')).toEqual([1])
})

it('runs everything again without an inbox, and says so', async () => {
  await publish(placed('Seen', 'c', 1))
  expect(await fill('Cache', '--aggregate', 'Order/c')).toMatchObject({
    sent: 1,
    error: expect.stringContaining('no inbox'),
  })
  expect(await effects('Cache', 'c')).toEqual([1, 1])
})

it('reaches a FIFO queue in another stack that has just lost the event', async () => {
  await must('pause', '--consumer', 'Mail')
  await publish(placed('Sent', 'f', 1))
  await purge('Team/Mail')
  await must('resume', '--consumer', 'Mail')
  await fill('Mail', '--aggregate', 'Order/f')
  expect(await effects('Mail', 'f')).toEqual([1])
})

it('takes a scheduled event by its publication, and starts at the range in the index', async () => {
  const availableAt = new Date(cloud.clock.now() + 63 * 60_000)
  await publish(orderEvent('Placed').create({ aggregateId: 'late', data: { total: 5 }, availableAt }))
  await cloud.clock.skip('62m')
  const since = now()
  await whileBigIsOff(() => cloud.clock.advance('7m'))
  await publish(placed('Other', 'new', 1))

  const page = vi.spyOn(OwnerIndex.prototype, 'page')
  onTestFinished(() => page.mockRestore())
  expect(await replay(['--since', since, '--dry-run'], 'Shop/Stranger')).toMatchObject({ events: 1 })
  expect(page.mock.settledResults.flatMap(({ value }) => value.entries)).toHaveLength(2)
  expect(await fill('Big', '--since', since)).toMatchObject({ sent: 1 })
  expect(await effects('Big', 'late')).toHaveLength(1)
})

it('fills a new view in order, and counts the records of former `effects`', async () => {
  const since = now()
  await publish(
    placed('Placed', 'v', 1),
    placed('Sent', 'v', 2),
    placed('Placed', 'v', 3),
    placed('Placed', 's', 1),
  )
  await cloud.deploy(assembly([{ ...BIG, effects: 'outside' }, MAIL, CACHE, VIEW]))
  await cloud.clock.advance('1m')
  await publish(placed('Placed', 's', 2))
  await must('skip', 'Order/s', '--consumer', 'View', '--to', '2')
  await cloud.clock.advance('2m')

  expect(await fill('View', '--since', since)).toMatchObject({ sent: 3, leftOut: { skipped: 1, handled: 1 } })
  expect([await effects('View', 'v'), await effects('View', 's')]).toEqual([[1, 3], [2]])
  expect(await fill('View', '--since', since)).toMatchObject({ sent: 0 })
  expect(await fill('Big', '--since', since)).toMatchObject({ sent: 0, leftOut: { handled: 4 } })
})

it('does not repeat the outside effects of a consumer whose first deployment was rolled back', async () => {
  const since = now()
  await publish(placed('Billed', 'before', 1))
  const bill: Deployed = { name: 'Bill', types: ['Billed'], effects: 'outside', hasOwnInbox: true }
  const next = assembly([{ ...BIG, effects: 'outside' }, MAIL, CACHE, VIEW, bill])
  const awaited = new Set(['AWS::Events::Rule', 'AWS::SQS::QueuePolicy', 'AWS::Lambda::EventSourceMapping'])
  let TableName = ''
  const failOnceBillRuns = async ({ logicalId, physicalId, type, action }: ResourceChange): Promise<void> => {
    if (action !== 'created' || /DeadLetter|Undelivered/.test(logicalId)) return
    if (type === 'AWS::DynamoDB::Table' || type === 'AWS::DynamoDB::GlobalTable') TableName = physicalId
    if (!awaited.delete(type) || awaited.size > 0) return
    await commit(placed('Billed', 'during', 1))
    const inbox = async (): Promise<string> =>
      JSON.stringify(await documents.send(new ScanCommand({ TableName })))
    await vi.waitFor(async () => expect(await inbox()).toContain('COMPLETED'), 60_000)
    throw new Error('Another resource failed')
  }
  await expect(cloud.deploy(next, { onChange: failOnceBillRuns })).rejects.toThrow('Another resource failed')
  await cloud.clock.skip('2h')
  await cloud.deploy(next)
  await cloud.clock.advance('1m')

  expect(await fill('Bill', '--since', since)).toMatchObject({ sent: 1, leftOut: { maybeHandled: 1 } })
  await documents.send(new DeleteTableCommand({ TableName }))
  expect(await fill('Bill', '--since', since)).toMatchObject({ sent: 0, leftOut: { maybeHandled: 1 } })
  expect([await effects('Bill', 'before'), await effects('Bill', 'during')]).toEqual([[1], [1]])
})
