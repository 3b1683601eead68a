import { ReceiveMessageCommand } from '@aws-sdk/client-sqs'
import type { OutboxEvent } from 'serverless-outbox'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { newFence, shardOf } from '../../../lib/store/row.js'
import { setUpCliCloud } from '../../../test/support/cli/cli-cloud.js'
import { type CliResult, runCli, runCliProcess } from '../../../test/support/cli/run-cli.js'
import { editRow, readRows, untilSettled } from '../../../test/support/cloud/rows.js'
import { registerRunningCloud } from '../../commands/running-cloud.js'
import { masked, signIn } from './set-up.js'

const DAY = 24 * 60 * 60_000

const setup = await setUpCliCloud()
const { cloud, folder, write, writeBroken, repair, outboxName, tableName } = setup
const unregister = await registerRunningCloud(folder, cloud)
afterAll(unregister)

const local = `--local=${folder}`
/** Writes a broken event, and waits until it is dead and its notice is sent. */
async function writeDead(aggregateId: string): Promise<OutboxEvent> {
  const event = await writeBroken(aggregateId)
  await untilSettled(cloud, async () => String((await rowOf(event))?.['obShard']).startsWith('D#'))
  return event
}

/** Writes events in every state. It leaves EventBridge down, so that the pending ones stay pending. */
async function writeEventsInEveryState() {
  const done = await write('done')
  const bad1 = await writeDead('bad-1')
  const bad2 = await writeDead('bad-2')
  const bad3 = await writeDead('bad-3')
  await untilSettled(cloud, async () => (await rowOf(done))?.['obStatus'] === 'PUBLISHED')
  cloud.faults.inject({ service: 'events', kind: 'unavailable' })
  const waits = await write('waits')
  const retries = await write('retries')
  const later = await write('later', new Date(Date.now() + DAY))
  await editRow(setup, retries, {
    obShard: `R#${cloud.region}#${shardOf('Thing', 'retries')}`,
    obDue: newFence(Date.now() + DAY),
    obAttempts: 2,
    obError: 'InternalFailure: try again',
  })
  return { done, bad1, bad2, bad3, waits, retries, later }
}

const events = await writeEventsInEveryState()

async function rowOf({ eventId }: OutboxEvent): Promise<Readonly<Record<string, unknown>> | undefined> {
  return (await readRows(setup)).find(({ sk }) => sk === eventId)
}

/** Joins stdout and stderr, with placeholders for IDs, names and times. */
function mask({ out, error }: Pick<CliResult, 'out' | 'error'>): string {
  const names = Object.entries(events).map(([name, { eventId }]) => [eventId, `<${name}>`])
  return masked(`${out}${error === '' ? '' : `-- stderr\n${error}`}`, {
    ...Object.fromEntries(names),
    [outboxName]: '<outbox>',
    [tableName]: '<table>',
    [folder]: '<folder>',
  })
}

/** Runs a command with credentials and a Region from the environment, as on AWS. */
async function runSignedIn(args: readonly string[], role?: string): Promise<CliResult> {
  await signIn(cloud, role)
  vi.stubEnv('AWS_REGION', cloud.region)
  return runCli([...args, '--endpoint-url', cloud.endpoint])
}

describe('outbox status', () => {
  it('prints the counts of events and queue messages, when run as a program with --stack', async () => {
    const { accessKeyId, secretAccessKey } = cloud.clientConfig.credentials
    const ran = await runCliProcess(['status', '--stack', 'Shop', '--endpoint-url', cloud.endpoint], {
      AWS_REGION: cloud.region,
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
    })
    expect(ran.code).toBe(0)
    expect(mask(ran)).toBe(
      [
        'outbox  <outbox> in us-east-1',
        'pending  2, the oldest for <age>',
        'retrying in outbox  1',
        'scheduled  1',
        'dead  3',
        'unsent notices  0',
        'waiting for archive  0',
        'dead-letter queue  3 messages',
        'redrive queue  0 messages',
        'relay-failure queue  0 messages',
        'relay mapping  Enabled',
        'iterator age  <age>',
        // EventBridge is down, which must not hide the rest.
        'consumers  unknown: EventBridge ListRules: ServiceUnavailable: The request has failed due to a temporary failure of the server.',
        'table  <table> ACTIVE: 7 items, 0 bytes',
        'index  0 items, 0 bytes',
        '',
      ].join('\n'),
    )
  })

  it('prints one JSON document with --json', async () => {
    const { code, out, error } = await runCli(['status', local, '--json'])
    expect({ code, error }).toEqual({ code: 0, error: '' })
    expect(JSON.parse(out)).toEqual({
      outbox: outboxName,
      region: 'us-east-1',
      pending: 2,
      oldestPendingAge: expect.any(Number),
      retrying: 1,
      scheduled: 1,
      dead: 3,
      noticesWaiting: 0,
      waitingForArchive: 0,
      isWhole: true,
      lowerBounds: [],
      queues: { deadLetter: 3, redrive: 0, relayFailure: 0 },
      relayMapping: 'Enabled',
      sweepSchedule: 'ENABLED',
      iteratorAge: expect.any(Number),
      consumers: null,
      consumersError: expect.stringContaining('ServiceUnavailable'),
      table: { name: tableName, status: 'ACTIVE', items: 7, bytes: 0, indexItems: 0, indexBytes: 0 },
    })
  })

  it('fails for a wrong table, and prints null for what needs --stack', async () => {
    const { code, out } = await runCli(['status', local, '--table', 'other'])
    expect({ code, out }).toEqual({ code: 1, out: '' })
    const { code: known, out: document } = await runSignedIn(['status', '--json', '--table', tableName])
    expect(known).toBe(0)
    expect(JSON.parse(document)).toMatchObject({
      outbox: tableName,
      pending: 2,
      queues: { deadLetter: null, redrive: null, relayFailure: null },
      relayMapping: null,
      iteratorAge: null,
    })
  })
})

describe('outbox list', () => {
  const HEADER = 'EVENT  TYPE  AGGREGATE  AGE  DUE  ATTEMPTS  ERROR\n'

  it.each<[string, readonly string[], string]>([
    [
      'pending events, oldest first',
      [],
      `<waits>  ThingHappened  Thing/waits  <age>  <age> ago  0  -\n<retries>  ThingHappened  Thing/retries  <age>  in <day>  2  InternalFailure\n`,
    ],
    [
      'retrying events',
      ['--status', 'retrying'],
      '<retries>  ThingHappened  Thing/retries  <age>  in <day>  2  InternalFailure\n',
    ],
    [
      'scheduled events',
      ['--status', 'scheduled'],
      '<later>  ThingHappened  Thing/later  <age>  in <day>  0  -\n',
    ],
    [
      "an aggregate's dead events",
      ['--status', 'dead', '--aggregate', 'Thing/bad-2'],
      '<bad2>  ThingHappened  Thing/bad-2  <age>  <age> ago  1  InvalidRow\n',
    ],
    [
      "an aggregate's published events",
      ['--status', 'published', '--aggregate', 'Thing/done'],
      '<done>  ThingHappened  Thing/done  <age>  -  0  -\n',
    ],
    [
      'all published events with --scan',
      ['--status', 'published', '--scan', '--max-rcu', '100'],
      '<done>  ThingHappened  Thing/done  <age>  -  0  -\n',
    ],
  ])('lists %s', async (_, args, lines) => {
    const ran = await runCli(['list', local, ...args])
    expect(ran.code).toBe(0)
    expect(mask(ran)).toBe(`${HEADER}${lines}`)
  })

  it('says when there are more events than the limit, or none that match', async () => {
    const one = await runCli(['list', local, '--status', 'dead', '--limit', '1'])
    expect(mask(one)).toBe(
      `${HEADER}<bad1>  ThingHappened  Thing/bad-1  <age>  <age> ago  1  InvalidRow\n-- stderr\nThere are more than 1: raise --limit, or filter with --type and --aggregate.\n`,
    )
    const none = await runCli(['list', local, '--status', 'dead', '--error', 'Other'])
    expect(none).toEqual({
      code: 0,
      out: 'No dead events match --error Other. 3 events are dead.\n',
      error: '',
    })
    for (const [id, status] of [
      ['bad-1', 'dead'],
      ['later', 'scheduled'],
    ])
      expect(await runCli(['list', local, '--aggregate', `Thing/${id}`])).toEqual({
        code: 0,
        out: `No pending events match --aggregate Thing/${id}. 2 events are pending.\n`,
        error: `There are ${status} events. List them with --status ${status}.\n`,
      })
    expect((await runCli(['list', local, '--type', 'Other'])).out).toBe(
      'No pending events match --type Other. 2 events are pending.\n',
    )
  })

  it('prints one JSON document without payloads', async () => {
    const { code, out, error } = await runCli(['list', local, '--status', 'dead', '--limit', '2', '--json'])
    expect({ code, error }).toEqual({ code: 0, error: '' })
    const dead = ({ eventId, aggregateId, occurredAt }: OutboxEvent) => ({
      eventId,
      type: 'ThingHappened',
      aggregateType: 'Thing',
      aggregateId,
      status: 'DEAD',
      writtenAt: occurredAt,
      dueAt: expect.stringMatching(/Z$/),
      diedAt: expect.stringMatching(/Z$/),
      publishedAt: null,
      attempts: 1,
      errorCode: 'InvalidRow',
    })
    expect(JSON.parse(out)).toEqual({
      outbox: outboxName,
      status: 'dead',
      events: [dead(events.bad1), dead(events.bad2)],
      more: true,
      complete: false,
    })
  })
})

describe('outbox show', () => {
  it('shows a dead letter with its payload, and leaves its notice in the queue', async () => {
    const ran = await runCli(['show', events.bad1.eventId, local])
    expect(ran.code).toBe(0)
    expect(mask(ran).replace(/#\d\d\n/, '#<shard>\n')).toBe(
      [
        'event  <bad1>',
        'type  ThingHappened from shop',
        'aggregate  Thing/bad-1',
        'status  DEAD, in D#us-east-1#<shard>',
        'next  you: fix the cause, then run outbox redrive <bad1> --local <folder>',
        'written  <time> (<age> ago)',
        'attempts  1',
        'first failed  <time>',
        "error  InvalidRow: Expected the row's `obDetail` to be the text of a JSON object",
        'died  <time> (<age> ago), once',
        'notice  in the dead-letter queue',
        'row  <table> OUTBOX#Thing#bad-1 <bad1>',
        '',
        'broken',
        '',
      ].join('\n'),
    )
    expect(JSON.parse((await runCli(['status', local, '--json'])).out).queues.deadLetter).toBe(3)
    const { Messages = [] } = await setup.queues.send(
      new ReceiveMessageCommand({
        QueueUrl: setup.deadLetterQueueUrl,
        MaxNumberOfMessages: 10,
        VisibilityTimeout: 0,
      }),
    )
    expect(Messages).toHaveLength(3)
  })

  it('says who acts next on a pending event', async () => {
    const next = async (event: OutboxEvent): Promise<unknown> => {
      const { out } = await runCli(['show', event.eventId, local, '--json'])
      return JSON.parse(out)
    }
    expect(await next(events.waits)).toMatchObject({
      status: 'PENDING',
      next: { who: 'the relay; otherwise the sweeper takes over', at: expect.stringMatching(/Z$/) },
      detail: expect.stringContaining('"secret of waits"'),
      notice: null,
    })
    expect(await next(events.later)).toMatchObject({
      next: { who: 'the sweeper, when it is due', at: events.later.availableAt?.toISOString() },
    })
    expect(await next(events.retries)).toMatchObject({
      attempts: 2,
      error: 'InternalFailure: try again',
      next: { who: 'the sweeper, when it is due', at: expect.stringMatching(/Z$/) },
    })
  })

  it('finds a published event only with --aggregate, and says so', async () => {
    const { eventId } = events.done
    expect(await runCli(['show', eventId, local])).toEqual({
      code: 1,
      out: '',
      error: `Event ${eventId} is not among the waiting or dead events. If it is published, find it with --aggregate <Type/id>\n`,
    })
    const found = await runCli(['show', eventId, local, '--aggregate', 'Thing/done'])
    expect(found.code).toBe(0)
    expect(mask(found)).toContain(
      'status  PUBLISHED\nnext  nothing to do; the row expires at <time> (in <30 days>)\n',
    )
    expect(found.out).toContain('"secret of done"')
    expect(await runCli(['show', eventId, local, '--aggregate', 'Thing/other'])).toMatchObject({
      code: 1,
      error: expect.stringMatching(/^There is no event .* in OUTBOX#Thing#other\. Check --aggregate/),
    })
  })
})

describe('outbox redrive', () => {
  it('lists the events with --dry-run, and changes nothing', async () => {
    const ran = await runCli(['redrive', '--all', '--dry-run', local])
    expect(ran.code).toBe(0)
    expect(mask(ran)).toContain('Dry run: 3 would be redriven, 0 missing\n')
    const { code, out } = await runCli(['redrive', events.done.eventId, '--dry-run', '--json', local])
    expect({ code, out: JSON.parse(out) }).toEqual({
      code: 1,
      out: { outbox: outboxName, dryRun: true, missing: [events.done.eventId], events: [] },
    })
    expect(await rowOf(events.bad1)).toMatchObject({ obStatus: 'DEAD' })
  })

  it('does nothing without a terminal, or after an empty answer', async () => {
    const refused = await runCli(['redrive', '--all', local])
    expect(refused).toMatchObject({
      code: 1,
      out: '',
      error: expect.stringMatching(
        /\nNothing was done, because there is no terminal to confirm in\. Use --yes to go ahead, or --dry-run to preview\n$/,
      ),
    })
    const questions: string[] = []
    const no = await runCli(['redrive', '--all', local], async (question) => {
      questions.push(question)
      return ''
    })
    expect(no).toMatchObject({ code: 1, out: '', error: expect.stringMatching(/\nNothing was done\.\n$/) })
    expect(questions).toEqual([
      `Redrive 3 events of ${outboxName} (account ${cloud.accountId}, ${cloud.region})? [y/N] `,
    ])
    expect(await rowOf(events.bad1)).toMatchObject({ obStatus: 'DEAD' })
  })

  it('returns the row to the sweeper, records who did it, and deletes only its notice', async () => {
    const ran = await runCli(['redrive', events.bad1.eventId, events.done.eventId, '--yes', local])
    expect(ran.code).toBe(1)
    expect(mask({ out: ran.out, error: '' })).toBe(
      [
        'missing  <done>  has no dead row: see `outbox show <done> --local <folder>`, or `outbox orphans list --local <folder>` if the row was deleted',
        '1 redriven, 0 skipped, 0 failed, 1 missing',
        '1 notice deleted from the dead-letter queue',
        '',
      ].join('\n'),
    )
    expect(await rowOf(events.bad1)).toMatchObject({
      obStatus: 'PENDING',
      obShard: expect.stringMatching(/^R#us-east-1#/),
      obRedrivenBy: expect.stringMatching(/^arn:aws:iam::\d+:/),
      obDeaths: 1,
    })
    expect(await rowOf(events.bad2)).toMatchObject({ obStatus: 'DEAD' })
    expect(JSON.parse((await runCli(['status', local, '--json'])).out)).toMatchObject({
      dead: 2,
      retrying: 2,
      queues: { deadLetter: 2 },
    })
  })

  it('reports each event as JSON after confirmation', async () => {
    const { code, out } = await runCli(
      ['redrive', '--type', 'ThingHappened', '--error', 'InvalidRow', '--json', local],
      async () => 'y',
    )
    expect(code).toBe(0)
    const redriven = ({ eventId, aggregateId }: OutboxEvent) => ({
      eventId,
      aggregateType: 'Thing',
      aggregateId,
      outcome: 'redriven',
    })
    expect(JSON.parse(out)).toEqual({
      outbox: outboxName,
      redriven: 2,
      lost: 0,
      failed: 0,
      missing: [],
      left: 0,
      noticesDeleted: 2,
      noticesError: null,
      events: [redriven(events.bad2), redriven(events.bad3)],
    })
    expect(await runCli(['redrive', '--all', local])).toEqual({
      code: 0,
      out: '0 redriven, 0 skipped, 0 failed, 0 missing\n0 notices deleted from the dead-letter queue\n',
      error: 'No dead events.\n',
    })
  })
})

it('a repaired and redriven event is delivered', async () => {
  await repair(events.bad1)
  cloud.faults.clear()
  await cloud.clock.advance('2m')
  expect(await rowOf(events.bad1)).toMatchObject({ obStatus: 'PUBLISHED', obDeaths: 1 })
})

describe('a failing command prints one line', () => {
  it.each<[string, readonly string[], string]>([
    [
      'a wrong stack',
      ['--stack', 'Nowhere'],
      'There is no stack Nowhere here: check --stack and --region, and the account of your credentials\n',
    ],
    [
      'a wrong outbox',
      ['--stack', 'Shop', '--outbox', 'Other'],
      `Stack Shop has no outbox with Other in its name: it has ${outboxName}\n`,
    ],
    ['a wrong table', ['--table', 'nowhere'], 'There is no table nowhere here: check --table and --region'],
    [
      'a missing --stack',
      [],
      'No outbox was specified. Use --stack <name> or --local, or set OUTBOX_STACK\n',
    ],
  ])('for %s', async (_, args, line) => {
    const { code, out, error } = await runSignedIn(['status', ...args])
    expect({ code, out }).toEqual({ code: 1, out: '' })
    expect(error).toMatch(/^[^\n]+\n$/)
    expect(error).toContain(line)
  })

  it('for a missing permission', async () => {
    const { code, error } = await runSignedIn(['status', '--stack', 'Shop'], 'Shop/Outbox/Relay')
    expect(code).toBe(1)
    expect(error).toMatch(
      /^User: arn:aws:sts::\d+:assumed-role\/\S+ is not authorized to perform: cloudformation:ListStackResources .*: add the permission to your role\. A misspelt stack is denied too\. If the outbox is in a nested stack, name that one with --stack\n$/,
    )
  })

  it('for a local cloud that is not running', async () => {
    expect(await runCli(['status', '--local', '/nowhere'])).toEqual({
      code: 1,
      out: '',
      error:
        'No local cloud runs `/nowhere`: start it with `npx serverless-outbox local --assembly /nowhere`\n',
    })
  })
})
