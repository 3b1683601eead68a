// Follows the pages' procedures on one app with two services, under traffic, as the roles of `grantOnCall`. Each test
// builds on the last, and a test at the end counts the effects of them all.

import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { S3 } from '@aws-sdk/client-s3'
import { SQS } from '@aws-sdk/client-sqs'
import { DynamoDBDocument, paginateQuery } from '@aws-sdk/lib-dynamodb'
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { useShortPolls } from '../../../cli/test/commands/erase/short-polls.js'
import { waitInCloudTime } from '../../../cli/test/commands/skip-waits.js'
import { DAY } from '../../../local/cloud/time/clock.js'
import { restoreTable } from '../../operations/set-up-restore.js'
import { followCloudClock } from '../../support/time/follow-cloud.js'
import { sampleWith } from '../stack-samples.js'
import type { ConsumerSpec } from './definitions.js'
import { attempt, commandsIn, follow, type Reading, redriveAll, type } from './follow.js'
import { repairDamagedItems, restoreDeletedTable, rollBackRelease } from './repairs.js'
import {
  cloud,
  deploy,
  documents,
  dropped,
  findWrongAnswers,
  findWrongEffects,
  leaveWorkWaiting,
  request,
  skipToLastReminder,
  startWriters,
  stockTableName,
  stopWriters,
  version,
  write,
  written,
} from './running-app.js'
import { DEPLOY, type Service, type Version } from './set-up.js'

useShortPolls()

const FAILURES = 'docs/guide/04-failures.md'
const CHANGE = 'docs/changing.md'
const OPERATE = 'docs/guide/08-operate.md'
const ERASE = 'docs/personal-data.md'
const REBUILD = 'examples/recipes/rebuild-a-view/README.md'
const REPAIR = 'examples/recipes/repair/README.md'

/** `npm run test:long` repeats each repair on the other service's table. */
const services = (usual: Service): Service[] =>
  process.env['OUTBOX_LONG_TESTS'] === '1' ? ['Shop', 'Stock'] : [usual]

const sqs = new SQS(cloud.clientConfig)
const s3 = new S3({ ...cloud.clientConfig, forcePathStyle: true })

afterAll(() => {
  vi.restoreAllMocks()
  for (const client of [sqs, s3]) client.destroy()
})

beforeEach(() => {
  followCloudClock(cloud)
  waitInCloudTime(cloud)
})

// These two orders are in the archive before the first procedure.
await cloud.clock.skip('6m')
for (const order of [40, 41]) await request({ order })
await cloud.clock.skip('15d')

/** Changes the two consumers that take reminders. */
function withBoth(change: (consumer: ConsumerSpec) => Partial<ConsumerSpec>): Partial<Version> {
  const { others, reservations } = version
  return {
    others: others.map((one) => (one.name === 'Mail' ? { ...one, ...change(one) } : one)),
    reservations: { ...reservations, ...change(reservations) },
  }
}

const drain = (name: string, change: Partial<Version>): Reading => ({
  changes: [change],
  byHand: { 'Redrive or drop': redriveAll },
  until: RegExp(`${name} +0 waiting, 0 dead, 0 undelivered`),
})

const addConsumer = (consumer: ConsumerSpec): Promise<string> =>
  follow(CHANGE, 'Add a consumer', {
    changes: [{ others: [...version.others, consumer] }],
    fill: (command) => command.replace('Audit', consumer.name),
  })

/** Looks at two dead letters, drops the second, and redrives the first. */
async function clearDeadLetters(
  [list = '', redrive = '', drop = '']: string[],
  letters: [string, string],
): Promise<void> {
  await write()
  const listed = await type(list)
  for (const eventId of letters) expect(listed).toContain(eventId)
  await type(`${drop.replace('<eventId>', letters[1])} ${/--stack \S+( --consumer \S+)?/.exec(list)?.[0]}`)
  await write()
  await type(redrive)
}

const outboxName = async (): Promise<string> =>
  JSON.parse(/^\{.*/m.exec(await type('npx outbox status --json --stack Shop'))?.[0] ?? '').outbox

/** Does what `aws s3 mv --recursive` does. */
async function moveObjects(command: string): Promise<void> {
  const [, Bucket = '', Prefix = '', to = ''] =
    /aws s3 mv s3:..([^/]+).(\S+) s3:..\1.(\S+) --recursive/.exec(command) ?? []
  const { Contents = [] } = await s3.listObjectsV2({ Bucket, Prefix })
  for (const { Key = '' } of Contents) {
    await s3.copyObject({ Bucket, CopySource: encodeURI(`${Bucket}/${Key}`), Key: Key.replace(Prefix, to) })
    await s3.deleteObject({ Bucket, Key })
  }
}

async function copyDrops(names: { TableName: string; oldName: string; newName: string }): Promise<void> {
  const client = new DynamoDBClient(cloud.clientConfig)
  const code = sampleWith(CHANGE, 'OUTBOX-DROP#').replace('new DynamoDBClient()', 'localClient')
  const given = { ...names, localClient: client, DynamoDBDocument, paginateQuery }
  await new Function(...Object.keys(given), `return (async () => {${code}})()`)(...Object.values(given))
  client.destroy()
}

/** Runs the commands that `doctor` prints for the relay-failure queue and the former queues. */
async function repairAfterMove(): Promise<void> {
  await cloud.clock.advance('1m')
  const { printed } = await attempt('npx outbox doctor --stack Shop')
  for (const [, QueueUrl] of printed.matchAll(/purge-queue --queue-url ([^`\s]+)/g))
    await sqs.purgeQueue({ QueueUrl })
  const queues = [...printed.matchAll(/grantRecover\(role, \{ from: \['(Shop-[^']+)/g)].map(
    ([, name = '']) => name,
  )
  const byConsumer = Object.groupBy(queues, (name) =>
    name.includes('Confirm') ? 'Confirm' : version.shipping.name,
  )
  await deploy({ leftovers: { ...version.leftovers, ...byConsumer } })
  for (const [name, from = []] of Object.entries(byConsumer)) {
    // Confirm takes only the stock service's events, so the shop's bus does not lead to it.
    const consumer = name === 'Confirm' ? 'Confirm --consumer-stack Shop' : name
    for (const queue of from) await type(`npx outbox recover ${consumer} --from ${queue} --stack Shop`)
  }
}

describe('with a retry, a dead letter and reminders waiting', () => {
  let deadLetter = ''
  beforeEach(async () => {
    deadLetter = await leaveWorkWaiting()
  })

  it('the checks pass after the first deployment', async () => {
    expect(await type('npx outbox status --stack Shop')).toMatch(/Reservations +1 waiting, 1 dead/)
    expect(await follow(DEPLOY, 'Deploy')).toMatch(/Mail has 1 dead letter/)
    const checks = (page: string, heading: string) =>
      commandsIn(page, heading).filter((line) => line.includes('--stack'))
    expect(checks(CHANGE, 'Changing a deployed outbox')).toEqual(checks(DEPLOY, 'Deploy'))
    expect(checks(OPERATE, 'Checklist for production')).toEqual(checks(DEPLOY, 'Deploy'))
  })

  it('you can look around, and pause a consumer', async () => {
    await follow(OPERATE, 'Operate')
    expect(await follow(OPERATE, 'Follow one order')).toMatch(/Mail +handled/)
    await follow(OPERATE, 'Pause a consumer')
  })

  it('the events of a purged queue are found and sent again', async () => {
    await type('npx outbox pause --consumer Mail --stack Shop')
    await write()
    await cloud.clock.advance('2m')
    await sqs.purgeQueue({ QueueUrl: cloud.physicalId('Team/Mail/Queue') })
    await type('npx outbox resume --consumer Mail --stack Shop')
    expect(await type('npx outbox verify --stack Shop', 1)).toContain(written.at(-2)?.eventId)
    await follow(OPERATE, 'Send events again')
  })

  it("you can list, drop and redrive a consumer's dead letters", async () => {
    const unwanted = await request({ customer: 'c2', rejectedUntil: cloud.clock.now() + 20_000 })
    await cloud.clock.advance('30s')
    await clearDeadLetters(commandsIn(FAILURES, 'Dead letters'), [deadLetter, unwanted])
    dropped.add(`mail ${unwanted}`)
  })

  it("the same commands work on the outbox's dead letters without `--consumer`", async () => {
    const caller = 'Shop/Outbox/Relay'
    cloud.faults.inject({
      service: 'events',
      operation: 'PutEvents',
      caller,
      kind: 'partial',
      entries: () => true,
      code: 'MalformedDetail',
    })
    const letters: [string, string] = [await request({ customer: 'c3' }), await request({ customer: 'c4' })]
    await cloud.clock.advance('30s')
    cloud.faults.clear()
    const commands = commandsIn(FAILURES, 'Dead letters').map((line) => line.replace(' --consumer Mail', ''))
    await clearDeadLetters(commands, letters)
    dropped.add(letters[1])
  })

  it('events get a new version, and a consumer that is deployed after the writer catches up', async () => {
    await follow(CHANGE, 'Change an event', { changes: [{ schemaVersion: 2 }] })
  })

  it("a new event type reaches the other service, although the writer's stack deploys first", async () => {
    const withPaid = (one: ConsumerSpec) => ({ ...one, types: [...one.types, 'OrderPaid'] })
    const consumers = { shipping: withPaid(version.shipping), reservations: withPaid(version.reservations) }
    await follow(CHANGE, 'Add an event type', { changes: [consumers, { type: 'OrderPaid' }] })
  })

  it('an event type is renamed while its events are scheduled', async () => {
    const consumers = withBoth(({ types }) => ({ types: [...types, 'PaymentBecameDue'] }))
    await follow(CHANGE, 'Add an event type', { changes: [consumers, { reminder: 'PaymentBecameDue' }] })
  })

  it("a consumer's queues are replaced", async () => {
    const others = version.others.map((one) => ({ ...one, fifo: true as const }))
    await follow(CHANGE, 'Replace or remove a consumer', drain('Mail', { others }))
  })

  it("a consumer's `effects` change, and a replay repeats nothing", async () => {
    const others = version.others.map((one) => ({ ...one, effects: 'outside' as const }))
    await follow(CHANGE, 'Replace or remove a consumer', drain('Mail', { others }))
    expect(await follow(CHANGE, 'Change `effects`')).toMatch(/Left out: .*\d+ handled, 1 dropped/)
  })

  it("a new consumer gets the events that came before its queue's policy", async () => {
    const { others } = version
    const audit: ConsumerSpec = { name: 'Audit', log: 'audit', types: ['OrderPlaced'] }
    const printed = await addConsumer(audit)
    expect(printed).toMatch(/^[1-9]\d* events? sent, .* 0 kept/m)
    expect(printed).toMatch(/^Audit +\d+ handled, \d+ earlier$/m)
    await follow(CHANGE, 'Replace or remove a consumer', drain('Audit', { others }))
  })

  it('a temporary consumer corrects past events once, and is removed', async () => {
    const { others } = version
    const until = cloud.clock.now()
    const repair: ConsumerSpec = { name: 'Repair', log: 'repair', types: ['OrderPlaced'], until }
    await cloud.clock.skip('10m')
    await addConsumer(repair)
    // This handler finds all its items, so there is nothing to redrive or drop.
    await follow(REPAIR, 'Run it', {
      fill: (command) => (/ (redrive|drop) /.test(command) ? undefined : command),
      until: /Repair +0 waiting, 0 dead/,
    })
    await cloud.clock.advance('30s')
    expect(await findWrongEffects(repair, until - 2 * DAY)).toEqual([])
    const [, doctor = ''] = commandsIn(CHANGE, 'Remove an unwanted consumer')
    const queues = ['Queue', 'UndeliveredQueue'].map((id) => cloud.physicalId(`Team/Repair/${id}`))
    await deploy({ others })
    expect(await type(doctor, 1)).toMatch(/^problem +left behind .* Team-Repair/m)
    for (const QueueUrl of queues) await sqs.deleteQueue({ QueueUrl })
    await type(doctor)
  })

  it("the on-call role can erase a person's events only with the grants for that", async () => {
    const eventId = await request({ customer: '42' })
    await cloud.clock.advance('30s')
    const [, erase = ''] = commandsIn(ERASE, 'Personal data')
    const history = 'npx outbox history Customer/42 --stack Shop'
    expect(await attempt(erase)).toMatchObject({ code: 1, printed: expect.stringContaining('grantErase') })
    expect(await type(history)).toContain(eventId)

    await deploy({ mayErase: true })
    await follow(ERASE, 'Personal data', { fill: (command) => (command === erase ? command : undefined) })
    expect((await attempt(history)).printed).not.toContain(eventId)
  })

  it('a consumer gets a new name, and its function too', async () => {
    await follow(CHANGE, 'Rename a consumer', {
      changes: [{ shipping: { ...version.shipping, name: 'Dispatch' } }],
      until: /^Shipping +\d+ handled$/m,
    })
  })

  it.each(services('Stock'))('a damaged price in %s is repaired during a sale', repairDamagedItems)
  it.each(services('Stock'))('a release of %s is rolled back during a sale', rollBackRelease)
  it.each(services('Shop'))('the deleted table of %s is restored during a sale', restoreDeletedTable)

  it("the stock service's table changes while the shop's events keep coming", async () => {
    const [former, TableName] = [stockTableName(), 'Stock-Changed']
    const change = {
      stockTable: undefined as Version['stockTable'],
      formerStockTable: former,
      leftovers: { Reservations: [`inbox:${former}/Reservations`] },
    }
    const copyOwnItems = async () => {
      change.stockTable = await restoreTable(documents, former, TableName)
      const { Items = [] } = await documents.scan({ TableName })
      for (const { pk, sk } of Items)
        if (/^(OUTBOX|INBOX)/.test(pk)) await documents.delete({ TableName, Key: { pk, sk } })
    }
    const printed = await follow(CHANGE, 'Change the table', {
      changes: [change],
      byHand: { 'Copy your own items': copyOwnItems },
      fill: (command) => command.replace('<former table>', former),
      until: /^pending +0\n[\s\S]*^dead +0$/m,
    })
    expect(printed).toMatch(/^paused +consumer Reservations$/m)
    expect(printed.match(/^Found .*#if-you-have-already-switched-tables/gm)).toHaveLength(2)
  })

  it('the outbox moves, and a replay still finds the archived events and leaves out a dropped one', async () => {
    await type(`npx outbox drop ${deadLetter} --consumer Mail --stack Shop`)
    dropped.add(`mail ${deadLetter}`)
    const [TableName, bucketName] = [
      cloud.physicalId('Shop/Outbox/Table'),
      cloud.physicalId('Shop/Outbox/Archive'),
    ]
    const tableArn = cloud.attribute('Shop/Outbox/Table', 'Arn')
    const table = {
      tableArn,
      tableStreamArn: version.streams?.Shop ?? cloud.attribute('Shop/Outbox/Table', 'StreamArn'),
      grantIndexPermissions: true,
    }
    const oldName = await outboxName()
    await follow(CHANGE, 'Move the outbox', {
      changes: [{ moved: { table, bucketName } }],
      byHand: {
        'Stop the writers': stopWriters,
        'redrive or drop': redriveAll,
        'resource-based policy': () => cloud.policies.setOnResources(tableArn, []),
        'bucket policy': () =>
          cloud.policies.setOnResources(cloud.physicalId('Shop/Outbox/Archive/Policy'), []),
        'aws s3 mv': async (step) =>
          moveObjects(
            step
              .replaceAll('<bucket>', bucketName)
              .replaceAll('<old name>', oldName)
              .replace('<new name>', await outboxName()),
          ),
        'OUTBOX-DROP#': async () => copyDrops({ TableName, oldName, newName: await outboxName() }),
        'run the commands that it prints': repairAfterMove,
        'Start the writers': startWriters,
      },
      until: /^(?![\s\S]*[1-9]\d* (waiting|dead|undelivered))/,
    })
    expect(await outboxName()).not.toBe(oldName)
    expect
      .soft(await type('npx outbox replay --since 30d --until 10d --dry-run --stack Shop'))
      .toMatch(/^OrderPlaced +2$/m)
    expect(await type('npx outbox replay --to Mail --since 1d --dry-run --stack Shop')).toMatch(
      /Left out: .*\b[1-9]\d* dropped/,
    )
  })

  it('a new view is built from past events, including the archived ones', async () => {
    const view: ConsumerSpec = {
      name: 'OrderList',
      log: 'list',
      types: ['OrderPlaced', 'OrderPaid'],
      order: 'fromFirst',
    }
    await addConsumer(view)
    await follow(REBUILD, 'Replay the events', {
      fill: (command) => command.replace('BalancesV2', view.name),
    })
  })

  it('the source changes', async () => {
    await follow(CHANGE, 'Change the source', { changes: [{ source: 'shop.sales' }] })
    await type('npx outbox verify --stack Shop')
  })

  it('`resume` says that a deployment has ended the pause', async () => {
    await type('npx outbox pause --stack Shop')
    await deploy({ tag: 'bbb222' })
    expect(await type('npx outbox resume --stack Shop')).toMatch(
      /the relay's mapping, .*`outbox verify --since <time of the pause> --stack Shop/,
    )
  })

  it('the old event type is removed once its last reminder has fallen due', async () => {
    const [listScheduled = ''] = commandsIn(CHANGE, 'Remove an event type')
    expect(await type(listScheduled)).toContain('Reminder/')
    const change = withBoth(({ types }) => ({
      types: types.filter((one) => one !== 'PaymentDue'),
      formerTypes: ['PaymentDue'],
    }))
    const printed = await follow(CHANGE, 'Remove an event type', {
      changes: [change],
      byHand: { 'Wait until': skipToLastReminder, 'redrive or drop': redriveAll },
    })
    expect(printed).not.toContain('Reminder/')
  })

  it('both outboxes move to another bus, and no consumer misses an event', async () => {
    const printed = await follow(CHANGE, 'Move to another bus', {
      changes: [{ hasCompanyBus: true }],
      // The stock service has an outbox and a consumer on the old bus too. A resend would hide a missed event.
      fill: (command) =>
        [...new Set([command, command.replace(/Shop|Team/, 'Stock')])].map((one) =>
          one.replace(' --resend', ''),
        ),
    })
    expect(printed.match(/^paused +delivery$/gm)).toHaveLength(2)
    expect(printed).not.toContain('MISSING')
    // Before the move, the waiting retry may still be `unknown`.
    const afterMove = printed.slice(printed.lastIndexOf('npx outbox resume'))
    expect(afterMove.match(/^Every published event is accounted for/gm), afterMove).toHaveLength(2)
  })
})

it('in the end, every event has had exactly one effect in each of its consumers', async () => {
  await redriveAll()
  await skipToLastReminder()
  const wrong = await findWrongAnswers()
  for (const consumer of [version.shipping, version.reservations, ...version.others])
    wrong.push(...(await findWrongEffects(consumer)))
  expect(wrong).toEqual([])
})

it('after 35 days, a second replay to the view warns that its inbox has forgotten the first', async () => {
  await cloud.clock.skip('15d')
  expect(await type('npx outbox replay --to OrderList --since 365d --dry-run --stack Shop')).toContain(
    'its inbox has forgotten what a replay sent it before',
  )
})
