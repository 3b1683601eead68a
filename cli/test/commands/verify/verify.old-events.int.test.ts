// Events that are older than a queue's messages, an inbox's records or the table's rows. The tests share one history.

import { Duration } from 'aws-cdk-lib'
import { describe, expect, it } from 'vitest'
import { runInShop } from '../../../../test/support/cli/run-cli.js'
import { signIn } from '../set-up.js'
import { skipWaits } from '../skip-waits.js'
import { order, setUp } from './set-up.js'

const { cloud, cli, must, publish, purge, effects } = await setUp(
  { sweeper: { interval: Duration.hours(1) } },
  [
    { name: 'Mail', types: ['Placed'], effects: 'outside' },
    { name: 'Brief', types: ['Paid'], effects: 'outside', inboxDays: 28 },
    { name: 'Wrapped', types: ['Moved'], keeps: 'kept' },
  ],
)

const ON_CALL = { role: 'Shop/OnCall' }

async function run(line: string) {
  await signIn(cloud, ON_CALL.role)
  skipWaits(() => cloud.clock.now())
  const result = await runInShop(cloud, line.split(' '))
  await cloud.clock.advance('30s')
  return result
}

it('a new outbox has every event of any range', async () => {
  await publish(order('Placed', 'handled', 1))
  expect(await run('verify --since 60d')).toMatchObject({ code: 0 })
  expect(await run('replay --since 60d --to Mail --yes')).toMatchObject({ code: 0 })
})

it('`resume` succeeds after a pause that is shorter than the queue keeps a message', async () => {
  await must('pause', '--consumer', 'Mail')
  await publish(order('Placed', 'waiting', 1))
  await cloud.clock.skip('2d')
  expect(await cli(['resume', '--consumer', 'Mail', '--yes'], ON_CALL)).toMatchObject({ code: 0 })
  await cloud.clock.advance('1h')
  expect(await effects('Mail', 'waiting')).toEqual([1])
})

it('after a pause of 29 days, `resume` fails, and prints a command that sends the deleted events once', async () => {
  await publish(order('Paid', 'forgotten', 1), order('Moved', 'recorded', 1), order('Moved', 'kept', 1))
  await must('pause', '--consumer', 'Mail')
  await publish(order('Placed', 'deleted', 1), order('Placed', 'deleted', 2))
  await cloud.clock.skip('29d')

  const resumed = await cli(['resume', '--consumer', 'Mail', '--yes'], ON_CALL)
  expect(resumed).toMatchObject({ code: 1, out: expect.stringContaining('The consumer Mail is running') })
  const [, command] = /`outbox (verify --resend --consumer Mail --since \S+)/.exec(resumed.error) ?? []
  await cloud.clock.advance('5m')
  expect(await effects('Mail', 'deleted')).toEqual([])

  const resent = await run(`${command} --yes`)
  expect(resent.code, resent.error).toBe(0)
  expect((await effects('Mail', 'deleted')).sort()).toEqual([1, 2])
  expect(await run('verify --consumer Mail --since 30d')).toMatchObject({
    code: 0,
    out: expect.stringContaining('Every published event is accounted for.'),
  })
})

it('`verify --resend` fails, and sends nothing, for an event that an inbox has forgotten', async () => {
  expect(await run('verify --resend --consumer Brief --since 30d --yes')).toMatchObject({
    code: 1,
    error: expect.stringContaining('Brief has no record of 1 event'),
  })
  expect(await effects('Brief', 'forgotten')).toEqual([1])
})

it('`verify --resend` does not send an old event that other code has handled', async () => {
  expect(await run('verify --resend --consumer Wrapped --since 30d --yes')).toMatchObject({
    code: 1,
    error: expect.stringContaining('Something besides `createConsumer` takes the messages of Wrapped'),
  })
  expect(await effects('Wrapped', 'kept')).toEqual([1])
})

it("a replay needs --include-old for an event that its receiver's inbox has forgotten", async () => {
  const replay = 'replay --yes'
  const [{ eventId }] = JSON.parse((await run('history Order/forgotten --json')).out).events
  expect(await run(`${replay} --event ${eventId} --to Brief`)).toMatchObject({
    code: 1,
    error: expect.stringContaining('add --include-old'),
  })
  const subscribed = await run(`${replay} --since 30d --to Brief`)
  expect(subscribed).toMatchObject({ code: 0, out: expect.stringContaining('1 perhaps handled') })
  expect(subscribed.error).not.toContain('what a replay sent it')
  // Mail still remembers its events, and Brief takes no replays from the bus.
  expect(await run(`${replay} --aggregate Order/deleted --to Mail`)).toMatchObject({
    error: expect.stringContaining('Mail has already handled every event'),
  })
  expect(await run(`${replay} --aggregate Order/forgotten`)).toMatchObject({ code: 0 })
  expect(await effects('Brief', 'forgotten')).toEqual([1])
  expect(await effects('Mail', 'deleted')).toHaveLength(2)

  expect(await run(`${replay} --aggregate Order/forgotten --to Brief --include-old`)).toMatchObject({
    code: 0,
  })
  expect(await effects('Brief', 'forgotten')).toEqual([1, 1])
})

it('`verify` and `replay` do what they can, and then fail, if events of their range have left the table', async () => {
  const keptSince = () => new Date(cloud.clock.now() - 30 * 86_400_000).toISOString().slice(0, 10)
  const failure = { code: 1, error: expect.stringContaining(`Events from before ${keptSince()}`) }
  expect(await run('verify --consumer Mail --since 60d')).toMatchObject(failure)
  expect(await run('verify --consumer Mail --until 31d')).toMatchObject(failure)
  expect(await run('replay --from rows --since 60d --type Placed --to Mail --yes')).toMatchObject({
    ...failure,
    out: expect.stringContaining('Left out: 2 handled'),
  })
  expect(await run('replay --from rows --since 60d --dry-run')).toMatchObject(failure)
  expect(await run('verify')).toMatchObject({ code: 0 })
})

describe('an outside effect whose try has failed, and whose message was lost', () => {
  async function loseAnswer(aggregateId: string): Promise<string> {
    const event = order('Placed', aggregateId, 1, { losesAnswerUntil: cloud.clock.now() + 60_000 })
    await publish(event)
    await purge('Shop/Outbox/Mail')
    return event.eventId
  }

  it('is replayed without a question before `giveUpAfter`', async () => {
    await loseAnswer('young')
    await cloud.clock.skip('22h')
    expect(await run('replay --aggregate Order/young --to Mail --yes')).toMatchObject({ code: 0 })
    expect(await effects('Mail', 'young')).toEqual([1, 1])
  })

  it('is sent after a day only with --include-old, while an event that was never tried is resent', async () => {
    const eventId = await loseAnswer('tried')
    await must('pause', '--consumer', 'Mail')
    await publish(order('Placed', 'untried', 1))
    await cloud.clock.advance('2m')
    await purge('Shop/Outbox/Mail')
    await must('resume', '--consumer', 'Mail')
    await cloud.clock.skip('25h')

    expect(await run(`replay --event ${eventId} --to Mail --yes`)).toMatchObject({
      code: 1,
      error: expect.stringContaining(`Mail first tried ${eventId} over 23 h`),
    })
    expect(await run('replay --aggregate Order/tried --to Mail --yes')).toMatchObject({
      out: expect.stringContaining('1 perhaps handled'),
    })
    // Mail takes no replays from the bus.
    expect(await run('replay --aggregate Order/tried --yes')).toMatchObject({ code: 0 })
    const resent = await run('verify --resend --consumer Mail --since 3d --yes')
    expect(resent).toMatchObject({ code: 1, error: expect.stringContaining('Mail will not get 1 event') })
    expect([await effects('Mail', 'tried'), await effects('Mail', 'untried')]).toEqual([[1], [1]])

    const [, command] = /`outbox (verify .* --include-old)/.exec(resent.error) ?? []
    expect(await run(`${command} --yes`)).toMatchObject({ code: 0 })
    expect(await effects('Mail', 'tried')).toEqual([1, 1])
  })
})
