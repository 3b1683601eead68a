// A healthy app gets no alarm from the check that it has by default. This one has a large table, the v2 bus, a customer key
// and a second stack, and begins on the last release, without the check. IAM is enforced, and each test continues where
// the one before ended.

import { SendMessageBatchCommand, SQSClient } from '@aws-sdk/client-sqs'
import { BatchWriteCommand, GetCommand } from '@aws-sdk/lib-dynamodb'
import { Duration } from 'aws-cdk-lib'
import { AwsError, jsonResponse } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { chunk } from '../../../lib/util/collections.js'
import { passFullHour } from '../../../test/support/cloud/full-hour.js'
import { releaseConstructs } from '../../../test/support/earlier-releases.js'
import { countsIn, type Deployed, order, setUp } from '../commands/verify/set-up.js'
import { runVerifier, VERIFIER } from './run.js'
import { watchCheck } from './watch.js'

const GIFTS: Deployed = { name: 'Gifts', types: ['Placed'] }
const MAIL: Deployed = { name: 'Mail', types: ['Sent'], effects: 'outside', isInTeam: true }
const AUDIT: Deployed = { name: 'Audit', types: ['Sent'], isNested: true }
const CONSUMERS = [GIFTS, MAIL, AUDIT]
const TODAY = { construct: undefined, verify: undefined }

const { TransactionalOutbox: construct } = await releaseConstructs()
const { cloud, documents, assembly, publish, must, verify, purge, effects } = await setUp(
  {
    construct,
    verify: false,
    hasTopic: true,
    customEventBus: true,
    isEncrypted: true,
    sweeper: { interval: Duration.hours(1) },
  },
  CONSUMERS,
)
const { runs, alarmsOn } = watchCheck(cloud)
const readLog = () => cloud.logLines(VERIFIER).join('\n')

cloud.intercept(async ({ operation }, next) => {
  const response = await next()
  if (operation !== 'DescribeTable') return response
  const { Table } = JSON.parse(Buffer.from(response.body).toString())
  return jsonResponse({ Table: { ...Table, ItemCount: 1e9 } })
})

/** Neither alarm can fire while each run completes and finds nothing. @returns how many events the runs have checked */
async function expectGoodRuns(): Promise<number> {
  const seen = runs.splice(0)
  expect(seen).not.toEqual([])
  expect(
    seen.filter(({ missing, completed }) => missing > 0 || !completed),
    readLog().slice(-3_000),
  ).toEqual([])
  expect(await alarmsOn()).toEqual([])
  return seen.reduce((sum, { events }) => sum + events, 0)
}

async function runByHand(): Promise<number> {
  expect(await runVerifier(cloud)).toHaveProperty('events')
  return expectGoodRuns()
}

it('a first run passes over the older rows of a large table, and reads those since the upgrade', async () => {
  await publish(order('Placed', 'old', 1), order('Sent', 'old', 2))
  await cloud.deploy(assembly(CONSUMERS, TODAY), { stacks: ['Shop'] })
  await publish(order('Placed', 'upgraded', 1))
  expect(await runByHand()).toBe(1)
  expect(readLog()).toContain('too large to scan')
  const scans = cloud.calls({ caller: cloud.logicalId(VERIFIER), operation: 'Scan' })
  expect(scans.filter(({ input }) => input.IndexName === undefined)).toEqual([])
})

it("the upgrade reaches the second stack a day later, and the check goes back to that day's events", async () => {
  await publish(order('Sent', 'meanwhile', 1))
  // `verify-failing` would fire after four hours.
  await cloud.clock.advance('5h')
  await cloud.clock.skip('19h')
  await runByHand()
  expect(readLog()).toContain('Stack Team has not given the check its rights yet')
  expect(readLog()).not.toMatch(/Mail +1 handled/)

  await cloud.deploy(assembly(CONSUMERS, TODAY))
  await runByHand()
  expect(readLog()).toMatch(/Audit +1 handled.*Mail +1 handled/s)
  expect(await runByHand()).toBe(0)
})

it('a stack that has given the rights, and still cannot be read, fails the run', async () => {
  onTestFinished(
    cloud.intercept(async ({ operation, input }, next) => {
      if (operation === 'ListStackResources' && JSON.stringify(input).includes('Team'))
        throw new AwsError('AccessDenied', 'Denied by the test.', 403)
      return next()
    }),
  )
  expect(await runVerifier(cloud)).toMatchObject({ completed: false })
  runs.length = 0
})

it('consumers in both stacks subscribe to types that already flow, under traffic', async () => {
  await publish(order('Paid', 'unwanted', 1))
  const release = assembly(
    [
      { ...GIFTS, types: ['Placed', 'Paid'] },
      { ...MAIL, types: ['Sent', 'Paid'] },
      AUDIT,
      { name: 'Added', types: ['Paid'], isInTeam: true },
    ],
    TODAY,
  )
  let first: Promise<void> | undefined
  await cloud.deploy(release, {
    stacks: ['Shop'],
    onChange: () => (first ??= publish(order('Paid', 'during', 1))),
  })
  await publish(order('Paid', 'between', 1))
  await runByHand()
  await cloud.deploy(release)
  await publish(order('Paid', 'subscriber-not-active', 1))
  await cloud.clock.advance('1m')
  await publish(order('Paid', 'after', 1))
  await runByHand()
  expect(countsIn(await verify())).toMatchObject({
    Added: { handled: 1, earlier: 4 },
    Gifts: { handled: 3, earlier: 2 },
    Mail: { handled: 2, earlier: 3 },
  })
})

it('a rollback to the last release, and a second upgrade', async () => {
  await cloud.deploy(assembly(CONSUMERS))
  await publish(order('Placed', 'rolled-back', 1), order('Sent', 'rolled-back', 2))
  await cloud.clock.advance('20m')
  await cloud.deploy(assembly(CONSUMERS, TODAY))
  await publish(order('Sent', 'again', 1))
  expect(await runByHand()).toBe(1)
})

it('a RetryLaterError of two hours, while other events are handled', async () => {
  // SQS's age leaves out a message after three receives, so these short waits come first.
  const now = cloud.clock.now()
  await publish(order('Placed', 'later', 1, { failsUntil: now + 600_000, retryLaterFrom: now + 120_000 }))
  for (const id of ['a', 'b', 'c', 'd', 'e', 'f']) {
    await cloud.clock.advance('15m')
    await publish(order('Placed', id, 1))
  }
  await runByHand()
  expect(readLog()).toContain('may still be queued')
  await cloud.clock.advance('1h')
  expect(await effects('Gifts', 'later')).toEqual([1])
  await expectGoodRuns()
})

it('a pause of the outbox', async () => {
  await must('pause')
  await publish(order('Placed', 'paused', 1))
  await passFullHour(cloud)
  await must('resume')
  await passFullHour(cloud)
  expect(await effects('Gifts', 'paused')).toEqual([1])
  await expectGoodRuns()
})

it('a paused consumer, with a backlog of over 5,000 events, until someone purges it', async () => {
  await must('pause', '--consumer', 'Gifts')
  const waiting = order('Placed', 'waiting', 1)
  await publish(waiting)
  await passFullHour(cloud)
  await expectGoodRuns()

  // Copies are much faster than events. The consumer stays paused, so its messages need no content.
  const TableName = cloud.physicalId('Shop/Outbox/Table')
  const copied = order('Placed', 'copied', 1)
  await publish(copied)
  const { Item } = await documents.send(
    new GetCommand({ TableName, Key: { pk: 'OUTBOX#Order#copied', sk: copied.eventId } }),
  )
  const ids = Array.from({ length: 5_000 }, (_, at) => `copy-${at}`)
  for (const part of chunk(ids, 25)) {
    const copies = part.map((id) => JSON.parse(JSON.stringify(Item).replaceAll(copied.eventId, id)))
    await documents.send(
      new BatchWriteCommand({
        RequestItems: { [TableName]: copies.map((Item) => ({ PutRequest: { Item } })) },
      }),
    )
  }
  const sqs = new SQSClient(cloud.clientConfig)
  onTestFinished(() => sqs.destroy())
  const QueueUrl = cloud.physicalId('Shop/Outbox/Gifts/Queue')
  for (const part of chunk(ids, 10))
    await sqs.send(
      new SendMessageBatchCommand({ QueueUrl, Entries: part.map((Id) => ({ Id, MessageBody: '{}' })) }),
    )
  expect(await runByHand()).toBe(5_002)
  expect(readLog()).toMatch(/Too many events are open.*Gifts has 5002/)

  await purge('Shop/Outbox/Gifts')
  expect(await runVerifier(cloud)).toMatchObject({ missing: 5_002, completed: true })
})
