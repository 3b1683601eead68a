// `replay --again` on a default stack. The provider is told of each run.

import { AwsError } from 'serverless-outbox/local'
import { describe, expect, it, onTestFinished } from 'vitest'
import { setUp } from './set-up.js'

const MAIL = { name: 'Mail', effects: 'outside', props: { inbox: undefined } }
const BOOKS = { name: 'Books', effects: 'transaction' }
const TEAM = { name: 'Team', effects: 'transaction', isInTeam: true, types: ['Shared'] }
const OTHERS = [
  TEAM,
  { name: 'Charge', effects: 'outside', saves: true, types: ['Due'] },
  { name: 'View', effects: 'transaction', order: 'fromFirst', types: ['Seen'] },
  { name: 'Report', effects: 'transaction', order: 'report', types: ['Seen'] },
  { name: 'Cache', effects: 'repeatable', types: ['Seen'] },
]

const { cloud, db, provider, assembly, now, cli, publish, during, replay, json, calls, commits } =
  await setUp({}, [MAIL, BOOKS, ...OTHERS])

function answer(statusOf) {
  provider.statusOf = statusOf
  onTestFinished(() => {
    provider.statusOf = () => 200
  })
}

const noteOf = async (id, name) =>
  (await json(`history Order/${id}`)).events[0].consumers.find((one) => one.name === name)

it('runs what was handled in the range, whenever it was written, and only once however often it is repeated', async () => {
  answer((name, id) => (name === 'Mail' && id === 'retried' ? 503 : 200))
  await publish(['timer'], { availableAt: new Date(cloud.clock.now() + 60_000) })
  await publish(['before', 'retried'])
  const range = await during(async () => {
    provider.statusOf = () => 200
    await publish(['victim'])
    await publish(['later'], { availableAt: new Date(cloud.clock.now() + 8 * 60_000) })
    await cloud.clock.advance('7m')
  })
  await cloud.clock.advance('7m')
  const [chosen, others] = [
    ['timer', 'retried', 'victim'],
    ['before', 'later'],
  ]

  const plan = await replay(`--to Mail --again ${range} --dry-run`)
  expect(plan).toMatchObject({ code: 0, events: 3 })
  expect(plan.error).toMatch(
    /once more for 3 Placed\. Deploy the fix first.*its `save`.*still knows the idempotency key/s,
  )
  expect(calls('Mail', ...chosen, ...others)).toEqual([1, 1, 1, 1, 1])

  const callsBefore = provider.calls.length
  expect(await replay(`--to Mail --again ${range}`)).toMatchObject({ code: 0, sent: 3 })
  expect(await replay(`--to Mail --again ${range}`)).toMatchObject({
    code: 0,
    sent: 0,
    leftOut: { ranAgain: 3 },
    error: expect.stringMatching(/second run was wrong too.*--since that is later than its first run/),
  })
  // Mail ignores replays, so these calls also show that a second run is none.
  expect(calls('Mail', ...chosen, ...others)).toEqual([2, 2, 2, 1, 1])
  expect(provider.calls.slice(callsBefore).map(({ wasTried }) => wasTried)).toEqual([true, true, true])
  expect(await commits('Books', ...chosen)).toEqual([1, 1, 1])

  expect(await noteOf('victim', 'Mail')).toMatchObject({
    state: 'handled',
    note: expect.stringMatching(
      /^at \S+\. An earlier run handled it at \S+, and arn:\S+OnCall\S+ ordered another at /,
    ),
  })
  expect((await cli('replay --history')).out).toContain(
    `handled ${range.replace(/--/g, '').replace(' until', ', until')}, to run again`,
  )
})

it('counts the runs that were already second ones, and runs a wider range no further', async () => {
  const first = await during(() => publish(['thrice']))
  const second = await during(async () => {
    const { error } = await replay(`--to Books --again ${first}`)
    expect(error).toContain('added to a sum is added again')
    expect(error).not.toContain('already a second one')
    await publish(['twice'])
  })
  const both = `${first.split(' --until')[0]} --until${second.split(' --until')[1]}`
  expect(await replay(`--to Books --again ${both} --dry-run`)).toMatchObject({
    events: 1,
    leftOut: { ranAgain: 1 },
  })
  expect(await replay(`--to Books --again ${second}`)).toMatchObject({
    sent: 2,
    error: expect.stringContaining('for 1 event of those, the run in this range was already a second one'),
  })
  expect(await commits('Books', 'thrice', 'twice')).toEqual([3, 2])
})

it('is narrowed by the other filters', async () => {
  const range = await during(async () => {
    await publish(['n1', 'n2'])
    await publish(['n3'], { type: 'Paid' })
    await publish(['n4'], { context: { tenant: 'acme' } })
  })
  for (const filter of ['--aggregate Order/n1', '--type Paid', '--context tenant=acme'])
    expect(await replay(`--to Mail --again ${range} ${filter}`), filter).toMatchObject({ code: 0, sent: 1 })
  expect(await replay(`--to Mail --again ${range} --aggregate Order/typo`)).toMatchObject({
    code: 1,
    error: expect.stringContaining('matches your filters'),
  })
  expect(calls('Mail', 'n1', 'n2', 'n3', 'n4')).toEqual([2, 1, 2, 2])
})

it('runs named events without a range, once, and names one that was never handled', async () => {
  const [one, two] = await publish(['e1', 'e2', 'e3'])
  const [foreign] = await publish(['e4'], { type: 'Shared' })
  const named = `--to Books --again --event ${one} --event ${two}`
  expect(await replay(`${named} --event ${foreign}`)).toMatchObject({
    code: 1,
    sent: 2,
    error: expect.stringContaining(`Books did not handle ${foreign}`),
  })
  expect(await replay(named)).toMatchObject({ code: 1, error: expect.stringContaining('add a --since') })
  expect(await commits('Books', 'e1', 'e2', 'e3')).toEqual([2, 2, 1])
})

it('lets two operators at once run each event once more', async () => {
  const ids = Array.from({ length: 12 }, (_, at) => `both-${at}`)
  const range = await during(() => publish(ids))
  for (const name of ['Mail', 'Books']) {
    const command = () => cli(`replay --to ${name} --again ${range} --yes`)
    expect(await Promise.all([command(), command()])).toMatchObject([{ code: 0 }, { code: 0 }])
  }
  await cloud.clock.advance('3m')
  expect(new Set([...calls('Mail', ...ids), ...(await commits('Books', ...ids))])).toEqual(new Set([2]))
})

it.each(['Mail', 'Books'])(
  'leaves a second run of %s alone that is dead or dropped, unless it is forced',
  async (name) => {
    const orders = [`dead-${name}`, `dropped-${name}`]
    let ids = []
    const range = await during(async () => {
      ids = await publish(orders)
    })
    answer(() => 400)
    await replay(`--to ${name} --again ${range}`)
    expect(await noteOf(orders[0], name)).toMatchObject({
      state: 'dead',
      note: expect.stringContaining('An earlier run'),
    })
    expect(await cli(`drop ${ids[1]} --consumer ${name} --yes`)).toMatchObject({ code: 0 })
    provider.statusOf = () => 200
    for (const flags of [range, `--event ${ids[0]} --event ${ids[1]}`])
      expect(await replay(`--to ${name} --again ${flags}`)).toMatchObject({
        sent: 0,
        leftOut: { sentAgain: 1, dropped: 1 },
        error: expect.stringContaining('add --include-old'),
      })

    expect(await cli(`redrive --consumer ${name} --all --yes`)).toMatchObject({ code: 0 })
    expect(await replay(`--to ${name} --again --event ${ids[1]} --include-old`)).toMatchObject({
      code: 0,
      sent: 1,
    })
    expect(calls(name, ...orders)).toEqual([2, 2])
  },
)

it('names an event whose row is gone, keeps its record, and sends the rest', async () => {
  let gone = ''
  const range = await during(async () => {
    ;[gone] = await publish(['gone', 'kept'])
  })
  await db.delete({
    TableName: cloud.physicalId('Shop/Outbox/Table'),
    Key: { pk: 'OUTBOX#Order#gone', sk: gone },
  })
  expect(await replay(`--to Books --again ${range}`)).toMatchObject({
    code: 1,
    sent: 1,
    error: expect.stringContaining(gone),
  })
  const alone = await replay(`--to Books --again --event ${gone}`)
  expect(alone).toMatchObject({ code: 1, error: expect.not.stringContaining('filters') })
  expect(await commits('Books', 'gone', 'kept')).toEqual([1, 2])
  const Key = { pk: `INBOX#Books#${gone}`, sk: 'INBOX' }
  expect((await db.get({ TableName: cloud.physicalId('Shop/Work'), Key })).Item).toBeDefined()
})

it('needs --may-publish for a handler that can publish, and repeats its save', async () => {
  const range = await during(() => publish(['due'], { type: 'Due' }))
  expect(await replay(`--to Charge --again ${range}`)).toMatchObject({
    code: 1,
    error: expect.stringContaining('add --may-publish'),
  })
  expect(await commits('Charge', 'due')).toEqual([1])
  await replay(`--to Charge --again ${range} --may-publish`)
  expect([calls('Charge', 'due'), await commits('Charge', 'due')]).toEqual([[2], [2]])
})

it("finds an outside effect of 0.18.0 by its record's expiry", async () => {
  const ids = []
  ids.push(...(await publish(['old-before'], { type: 'Due' })))
  const range = await during(async () => {
    await cloud.clock.advance('1s')
    ids.push(...(await publish(['old'], { type: 'Due' })))
  })
  for (const id of ids)
    await db.update({
      TableName: cloud.physicalId('Shop/Work'),
      Key: { pk: `INBOX#Charge#outside#${id}`, sk: 'INBOX' },
      UpdateExpression: 'REMOVE obHandledAt, obEventType',
    })
  await replay(`--to Charge --again ${range} --may-publish`)
  expect(calls('Charge', 'old-before', 'old')).toEqual([1, 2])
})

describe('refuses', () => {
  const HOUR_AGO = new Date(cloud.clock.now() - 3_600_000).toISOString()
  it.each([
    ['an ordered consumer', 'View', /has `order`.*rebuild-a-view/],
    ['a consumer that reports the order', 'Report', /has `order`.*rebuild-a-view/],
    ['a consumer without an inbox', 'Cache', /has no inbox.*Leave out --again/],
  ])('%s', async (_, name, message) => {
    const range = await during(() => publish([name], { type: 'Seen', aggregateVersion: 1 }))
    expect(await replay(`--to ${name} --again ${range}`)).toMatchObject({
      code: 1,
      error: expect.stringMatching(message),
    })
    expect(calls(name, name)).toEqual([1])
  })

  it.each([
    ['--since 2h --until 1h', 2, /absolute times.*mean --since \S+Z --until \S+Z/],
    [`--since ${HOUR_AGO}`, 2, /needs --since and --until/],
    [`--since ${HOUR_AGO} --until 2999-01-01`, 2, /--until in the past/],
    ['--since 2020-01-01 --until 2020-01-02', 1, /has no event that it handled since 2020/],
    ['--event 01A2A8B6-BFD3-7E98-A700-10B94E88B759', 1, /Did you mean --event 01a2a8b6/],
    ['--since 1h --subscribed', 2, /leave out --subscribed/],
  ])('the flags %s', async (flags, code, message) => {
    expect(await replay(`--to Mail --again ${flags}`)).toMatchObject({
      code,
      error: expect.stringMatching(message),
    })
  })

  it('a role that may not delete a record, before any change', async () => {
    const history = await json('replay --history')
    const range = await during(() => publish(['denied']))
    const end = cloud.intercept(({ operation, caller }, next) => {
      if (operation === 'TransactWriteItems' && caller.name === cloud.logicalId('Shop/OnCall'))
        throw new AwsError(
          'AccessDeniedException',
          'not authorized to perform: dynamodb:DeleteItem on resource: x',
        )
      return next()
    })
    const { code, error } = await replay(`--to Books --again ${range}`).finally(end)
    expect({ code, error }).toMatchObject({
      code: 1,
      error: expect.stringMatching(/dynamodb:DeleteItem.*grantOnCall/),
    })
    expect(await json('replay --history')).toEqual(history)
    expect(await noteOf('denied', 'Books')).toMatchObject({
      state: 'handled',
      note: expect.stringMatching(/^at \S+$/),
    })
  })
})

it('`grantReplay` with `grantOperate` fills a consumer of another stack, but cannot run it again', async () => {
  answer(() => 400)
  const range = await during(async () => {
    await publish(['missed'], { type: 'Shared' })
    provider.statusOf = () => 200
    await publish(['had'], { type: 'Shared' })
  })
  const filled = await replay(`--to Team ${range}`, 'Team/Replayer')
  expect(filled, filled.error).toMatchObject({ code: 0, sent: 1, leftOut: { handled: 1 } })
  expect(await replay(`--to Team --again ${range}`, 'Team/Replayer')).toMatchObject({
    code: 1,
    error: expect.stringMatching(/dynamodb:Scan.*grantOnCall/),
  })
  expect(await replay(`--to Team --again ${range}`)).toMatchObject({ code: 0, sent: 1 })
  expect(await commits('Team', 'missed', 'had')).toEqual([1, 2])
})

it('runs what was handled under other `effects`, and remembers a second run after a rename', async () => {
  const range = await during(() => publish(['changed']))
  const books = { ...BOOKS, effects: 'outside' }
  await cloud.deploy(assembly([MAIL, books, ...OTHERS]))
  expect(await replay(`--to Books ${range}`)).toMatchObject({ sent: 0, leftOut: { handled: 1 } })
  expect(await replay(`--to Books --again ${range}`)).toMatchObject({ code: 0, sent: 1 })
  expect(provider.calls.at(-1)).toMatchObject({ name: 'Books', id: 'changed', wasTried: true })

  await cloud.deploy(assembly([MAIL, { ...books, name: 'Ledger', formerName: 'Books' }, ...OTHERS]))
  const recovered = await cli('recover Ledger --from inbox:Books --yes')
  expect(recovered.code, recovered.error).toBe(0)
  const both = range.replace(/--until .*/, `--until ${now()}`)
  expect(await replay(`--to Ledger --again ${both}`)).toMatchObject({ sent: 0, leftOut: { ranAgain: 1 } })
})
