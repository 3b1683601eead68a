// The hourly check, with IAM enforced and two stacks. Each test continues where the one before ended.

import { DescribeAlarmsCommand } from '@aws-sdk/client-cloudwatch'
import { DisableRuleCommand, EnableRuleCommand } from '@aws-sdk/client-eventbridge'
import { PutObjectCommand } from '@aws-sdk/client-s3'
import {
  GetScheduleCommand,
  UpdateScheduleCommand,
  type UpdateScheduleInput,
} from '@aws-sdk/client-scheduler'
import { PurgeQueueCommand, SQSClient } from '@aws-sdk/client-sqs'
import { BatchWriteCommand, DeleteCommand, GetCommand } from '@aws-sdk/lib-dynamodb'
import { Duration } from 'aws-cdk-lib'
import type { OutboxEvent } from 'serverless-outbox'
import { jsonResponse } from 'serverless-outbox/local'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { s3Client } from '../../../lib/archive/s3-archive.js'
import { keptKey } from '../../../lib/dead-letter/kept-letter.js'
import { chunk } from '../../../lib/util/collections.js'
import { runCli } from '../../../test/support/cli/run-cli.js'
import { passFullHour } from '../../../test/support/cloud/full-hour.js'
import { UNATTENDED } from '../../commands/operation.js'
import { awsClients } from '../../commands/shared/aws/clients.js'
import { findOutbox } from '../../commands/shared/aws/find-outbox.js'
import { verify } from '../../commands/verify/verify.js'
import { CheckpointStore } from '../../verifier/checkpoint.js'
import { runHourly } from '../../verifier/hourly-run.js'
import { signIn } from '../commands/set-up.js'
import { skipWaits } from '../commands/skip-waits.js'
import { type Deployed, order, setUp } from '../commands/verify/set-up.js'
import { runVerifier, VERIFIER } from './run.js'

const CONSUMERS: readonly Deployed[] = [
  { name: 'Shipping', types: ['Placed'] },
  { name: 'Mail', types: ['Sent'], isInTeam: true },
  { name: 'Cache', types: ['Placed'], effects: 'repeatable' },
]
const sweeper = { interval: Duration.hours(1) }
const { cloud, events, documents, assembly, publish, must, cli, effects } = await setUp(
  {
    archive: true,
    isEncrypted: true,
    sweeper,
    monitoring: {},
    verify: true,
  },
  CONSUMERS,
)
const clients = awsClients({ ...cloud.clientConfig, endpointUrl: cloud.endpoint })
afterAll(clients.close)
const outbox = await findOutbox(clients, { stack: 'Shop' })
const context = { clients, outbox, options: { stack: 'Shop' }, clock: cloud.clock }
const caller = cloud.logicalId(VERIFIER)
const TableName = outbox.tableName
const HEALTHY = { missing: 0, completed: true, unchecked: [] }

const readCheckpoint = async () => (await new CheckpointStore(context).read()) ?? expect.unreachable()
const readLog = () => cloud.logLines(VERIFIER).join('\n')
const keyOf = ({ aggregateId, eventId }: OutboxEvent) => ({ pk: `OUTBOX#Order#${aggregateId}`, sk: eventId })

async function loseMail(aggregateId: string): Promise<OutboxEvent> {
  const [EventBusName, Name] = cloud.physicalId('Team/Mail/Rule').split('|')
  const event = order('Sent', aggregateId, 1)
  await events.send(new DisableRuleCommand({ EventBusName, Name }))
  await publish(event)
  await events.send(new EnableRuleCommand({ EventBusName, Name }))
  return event
}

const verifySpan: Parameters<typeof runHourly>[2] = (given, from, to, continuation) => {
  const options = { stack: 'Shop', since: new Date(from).toISOString(), until: new Date(to).toISOString() }
  return verify({ ...given, options }, continuation).select(UNATTENDED)
}

/** Runs the check in this process. `meanwhile` runs after it has read the checkpoint, and can make its clock jump. */
function runHere(meanwhile: (jump: (ms: number) => void) => unknown, rangeMs = 6 * 86_400_000) {
  let ahead = 0
  const jump = (ms: number) => {
    ahead += ms
  }
  const clock = { now: () => cloud.clock.now() + ahead, sleep: async (ms: number) => jump(ms) }
  return runHourly({ ...context, clock }, rangeMs, async (...span) => {
    await meanwhile(jump)
    return verifySpan(...span)
  })
}

it('runs each full hour, and reads a settled event only once', async () => {
  await passFullHour(cloud)
  // With another `TEST_TIME`, a full hour may have come during the set-up.
  const starts = cloud.invocations(VERIFIER).map(({ begin }) => begin)
  expect(starts.filter((at) => at.getUTCMinutes() !== 0)).toEqual([])
  expect(starts.filter((at) => cloud.clock.now() - at.getTime() < 3_600_000)).toHaveLength(1)
  await publish(order('Placed', 'a', 1), order('Sent', 'a', 2))
  expect(await runVerifier(cloud)).toEqual({ events: 2, ...HEALTHY })
  expect(await runVerifier(cloud)).toEqual({ events: 0, ...HEALTHY })
  expect(Object.values((await readCheckpoint()).lastRecorded).flat()).toHaveLength(2)
})

it('reads a dead letter again, finds its purge, and accepts a kept letter by its key', async () => {
  const dead = order('Placed', 'dead', 1, { isBad: true })
  await publish(dead)
  expect(await runVerifier(cloud)).toEqual({ events: 1, ...HEALTHY })
  const [sqs, s3] = [new SQSClient(cloud.clientConfig), s3Client(cloud.clientConfig)]
  onTestFinished(() => {
    for (const client of [sqs, s3]) client.destroy()
  })
  await sqs.send(
    new PurgeQueueCommand({ QueueUrl: cloud.physicalId('Shop/Outbox/Shipping/DeadLetterQueue') }),
  )
  expect(await runVerifier(cloud)).toEqual({ events: 1, ...HEALTHY, missing: 1 })

  // A download of this object would fail the run.
  const body = JSON.stringify({ metadata: { eventId: dead.eventId } })
  const Key = keptKey({ sentAt: new Date(cloud.clock.now()).toISOString(), messageId: 'kept', body })
  await s3.send(
    new PutObjectCommand({
      Bucket: cloud.physicalId('Shop/Outbox/Shipping/DeadLetterBucket'),
      Key,
      Body: 'unreadable',
    }),
  )
  expect(await runVerifier(cloud)).toEqual({ events: 1, ...HEALTHY })

  await documents.send(new DeleteCommand({ TableName, Key: keyOf(dead) }))
  expect(await runVerifier(cloud)).toEqual({ events: 0, ...HEALTHY })
  expect((await readCheckpoint()).open).toEqual([])
})

it('keeps a loss through failed runs and a busy queue, until the command in its log repairs it', async () => {
  await passFullHour(cloud)
  await loseMail('lost')
  cloud.faults.inject({ service: 'sqs', caller, kind: 'error', code: 'AccessDenied' })
  expect(await runVerifier(cloud)).toMatchObject({ missing: 0, completed: false })
  cloud.faults.clear()
  expect(await runVerifier(cloud)).toMatchObject({ missing: 1, completed: true })
  cloud.faults.inject({ service: 'sqs', caller, kind: 'error', code: 'AccessDenied' })
  expect(await runVerifier(cloud)).toMatchObject({ missing: 1, completed: false })
  cloud.faults.clear()

  // The new event is past the run's range, so its message could be the lost event's.
  await must('pause', '--consumer', 'Mail')
  await publish(order('Sent', 'waiting', 1))
  const { summary, notes, findings } = await runHere(() => undefined)
  expect(findings.verification.missing).toBe(0)
  expect(summary).toMatchObject({ missing: 1, completed: true })

  await must('resume', '--consumer', 'Mail')
  const words = /replay .* --event \S+/.exec(notes.join('\n'))?.[0].split(' ') ?? []
  expect(await cli([...words, '--yes'], { role: 'Shop/OnCall' })).toMatchObject({ code: 0 })
  expect(await runVerifier(cloud)).toMatchObject(HEALTHY)
  expect(await effects('Mail', 'lost')).toEqual([1])
})

it('does not overwrite the open events that a later run has saved meanwhile', async () => {
  await passFullHour(cloud)
  const { summary, notes } = await runHere(async () => {
    await loseMail('raced')
    expect(await runVerifier(cloud)).toMatchObject({ missing: 1, completed: true })
  })
  expect(summary).toMatchObject({ missing: 0, completed: false })
  expect(notes).toEqual([expect.stringContaining('Another run has saved')])
  expect((await readCheckpoint()).open).toMatchObject([{ aggregateId: 'raced', missedBy: ['Mail'] }])

  cloud.faults.inject({
    service: 'dynamodb',
    operation: 'PutItem',
    caller,
    kind: 'error',
    code: 'AccessDenied',
  })
  expect(await runVerifier(cloud)).toMatchObject({ missing: 1, completed: false })
  cloud.faults.clear()
  await must('verify', '--consumer', 'Mail', '--resend')
  expect(await runVerifier(cloud)).toMatchObject(HEALTHY)
})

it('saves how far it has read when its time is up, and the next run continues there', async () => {
  const before = await readCheckpoint()
  await cloud.clock.advance('3m')
  const publishedAt = cloud.clock.now()
  await publish(order('Sent', 'late', 1))
  await cloud.clock.advance('6m')
  const { summary } = await runHere((jump) => jump(13 * 60_000))
  expect(summary).toMatchObject({ events: 0, completed: false })
  expect((await readCheckpoint()).until).toSatisfy((until) => until > before.until && until <= publishedAt)
  expect(await runVerifier(cloud)).toEqual({ events: 1, ...HEALTHY })
})

it('fails a run that comes after its rows have expired', async () => {
  const { summary, notes } = await runHere((jump) => jump(8 * 86_400_000))
  expect(summary.completed).toBe(false)
  expect(notes).toEqual([expect.stringContaining('left the table unchecked')])
})

it.each([
  ['scans a small table', 1_000, { events: 1, completed: true }],
  ['does not get stuck scanning a large table', 1e9, { events: 0, completed: true }],
])('%s for the time in which the check and the archive were off', async (_, ItemCount, expected) => {
  await passFullHour(cloud)
  await cloud.deploy(assembly(CONSUMERS, { archive: false, verify: false }))
  await publish(order('Sent', `unindexed-${ItemCount}`, 1))
  await cloud.deploy(assembly(CONSUMERS))
  await cloud.clock.advance('15m')
  onTestFinished(
    cloud.intercept(async ({ operation }, next) => {
      const response = await next()
      if (operation !== 'DescribeTable') return response
      return jsonResponse({
        Table: { ...JSON.parse(Buffer.from(response.body).toString()).Table, ItemCount },
      })
    }),
  )
  expect(await runVerifier(cloud)).toMatchObject(expected)
  expect(readLog().includes('too large to scan')).toBe(expected.events === 0)
  expect(await runVerifier(cloud)).toEqual({ events: 0, ...HEALTHY })
})

describe('a page that is answered late', () => {
  // A jump of the clock would otherwise start every run that it passes.
  beforeAll(async () => {
    for (const { ref: Name } of cloud.resources('AWS::Scheduler::Schedule')) {
      const schedule = (await clients.scheduler.send(new GetScheduleCommand({ Name }))) as UpdateScheduleInput
      await clients.scheduler.send(new UpdateScheduleCommand({ ...schedule, State: 'DISABLED' }))
    }
  })

  /** Moves the checkpoint as the runs of those days would have. */
  async function passQuietDays(days: number): Promise<void> {
    cloud.clock.jump(days * 86_400_000)
    const store = new CheckpointStore(context)
    const [last, now] = [(await store.read()) ?? expect.unreachable(), cloud.clock.now()]
    await store.save({ ...last, until: now, newSince: now, lastReadAt: now })
  }

  async function readAlarm() {
    const AlarmNames = [cloud.physicalId('Shop/Outbox/Monitoring/EventsMissing')]
    const { MetricAlarms } = await clients.cloudWatch.send(new DescribeAlarmsCommand({ AlarmNames }))
    return MetricAlarms?.[0] ?? expect.unreachable()
  }

  /** Adds no range, as `cli` would. */
  async function paste(command: string) {
    await signIn(cloud, 'Shop/OnCall')
    skipWaits(() => cloud.clock.now())
    return runCli([...command.split(' '), '--endpoint-url', cloud.endpoint, '--region', cloud.region])
  }

  it("leads on Monday to Friday's event, by the first command in the alarm", async () => {
    await loseMail('friday')
    await runVerifier(cloud)
    await passQuietDays(3)
    const linesBefore = cloud.logLines(VERIFIER).length
    await runVerifier(cloud)

    const { StateValue, AlarmDescription = '' } = await readAlarm()
    expect(StateValue).toBe('ALARM')
    expect(/`(.+?)`/.exec(AlarmDescription)?.[1]).toBe(
      `aws logs tail ${cloud.physicalId('Shop/Outbox/VerifierLogs')} --since 3d`,
    )
    const log = cloud.logLines(VERIFIER).slice(linesBefore).join('\n')
    expect(log).toContain('Order/friday')
    const [, resend = ''] = /outbox (verify --resend .*)/.exec(log) ?? []
    expect(await paste(`${resend} --yes`)).toMatchObject({ code: 0 })
    await runVerifier(cloud)
    expect(await effects('Mail', 'friday')).toEqual([1])
    expect(await readAlarm()).toMatchObject({ StateValue: 'OK' })
  })

  it('leads to an event that has left the table, by the replay in the alarm', async () => {
    const handled = order('Sent', 'before-holiday', 1)
    await publish(handled)
    const { eventId } = await loseMail('holiday')
    await runVerifier(cloud)
    await passQuietDays(8)
    await cloud.invoke('Shop/Outbox/Sweeper', {})
    await runVerifier(cloud)

    const { StateValue, AlarmDescription = '' } = await readAlarm()
    expect(StateValue).toBe('OK')
    expect(readLog()).toContain(`Mail missed ${eventId}`)
    const [, words = ''] = /outbox (replay .+?)`/.exec(AlarmDescription) ?? []
    const replay = words.replace('<consumer>', 'Mail').replace('<before their creation>', handled.occurredAt)
    expect((await paste(replay)).out).toMatch(/Sent +1\nall +1\n/)
    expect(await paste(replay.replace('--dry-run', '--yes'))).toMatchObject({ code: 0 })
    await runVerifier(cloud)
    for (const id of ['before-holiday', 'holiday']) expect(await effects('Mail', id)).toEqual([1])
  })
})

it('comes back to the events that a consumer had too many of to judge, but reads the new ones first', async () => {
  await passFullHour(cloud)
  const at = cloud.clock.now()
  await publish(order('Sent', 'surplus', 1))
  await cloud.clock.advance('6m')
  const { summary } = await runHourly(context, 86_400_000, async (...span) => {
    const findings = await verifySpan(...span)
    for (const { tally } of findings.reconciled)
      tally.unknown.set('tooMany', { code: 'tooMany', events: 1, examples: [], from: at, to: at })
    return findings
  })
  expect(summary).toEqual({ events: 1, ...HEALTHY })
  expect((await readCheckpoint()).until).toBe(at)

  await publish(order('Sent', 'newer', 1))
  await cloud.clock.advance('6m')
  const short = await runHere((jump) => jump(11 * 60_000))
  expect(short.summary).toEqual({ events: 1, ...HEALTHY })
  expect(short.findings.verification.gaps.join()).toContain('no time to check them again')
  expect(await runVerifier(cloud)).toEqual({ events: 2, ...HEALTHY })
})

it('counts the events that a release discards, in an hour without any record', async () => {
  await cloud.deploy(
    assembly(CONSUMERS.map((one) => ({ ...one, ...(one.name === 'Mail' && { isPlain: true }) }))),
  )
  await passFullHour(cloud)
  await publish(order('Sent', 'discarded', 1))
  expect(await runVerifier(cloud)).toMatchObject({ missing: 1, completed: true })
  await cloud.deploy(assembly(CONSUMERS))
  expect(await runVerifier(cloud)).toMatchObject({ missing: 1, completed: true })
})

it('completes a run whose open events are too many to store, and names their consumer', async () => {
  const lost = await loseMail('many')
  const { Item = {} } = await documents.send(new GetCommand({ TableName, Key: keyOf(lost) }))
  const copies = Array.from({ length: 5_000 }, (_, at) => ({
    PutRequest: { Item: JSON.parse(JSON.stringify(Item).replaceAll(lost.eventId, `copy-${at}`)) },
  }))
  for (const part of chunk(copies, 25))
    await documents.send(new BatchWriteCommand({ RequestItems: { [TableName]: part } }))
  expect(await runVerifier(cloud)).toMatchObject({ missing: 5_002, completed: true })
  expect(readLog()).toMatch(/Too many events are open.*Mail has 5002/)
  expect((await readCheckpoint()).until).toBe(Date.parse(Item['obPublishedAt']))
})
