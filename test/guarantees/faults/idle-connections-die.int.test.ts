// The local cloud keeps every connection open. On AWS, one can die while its function is frozen, and the function finds
// that out only by using it. https://docs.aws.amazon.com/lambda/latest/dg/best-practices.html
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { IncomingMessage } from 'node:http'
import { SendMessageBatchCommand } from '@aws-sdk/client-sqs'
import type { OutboxEvent } from 'serverless-outbox'
import type { LocalCloud } from 'serverless-outbox/local'
import { describe, expect, it, onTestFinished } from 'vitest'
import { METRIC } from '../../../lib/telemetry/names.js'
import {
  type OutboxCloudSetup,
  REDRIVE,
  SWEEPER,
  setUpOutboxCloud,
} from '../../support/cloud/outbox-cloud.js'
import { receiveBodies } from '../../support/cloud/queues.js'
import { editRow, readRows } from '../../support/cloud/rows.js'
import { thingHappened } from '../../support/events.js'
import { sumOfMetric } from '../calls.js'
import { HOUR, SECOND } from '../set-up.js'

const IDLE_LIMIT = 20 * SECOND
/** The alarm on outages needs three periods of five minutes. */
const MINUTES = 16

/** Drops a function's connection when it is used after a pause. Returns the requests that were lost in this way. */
function dropIdleConnections({ clock }: LocalCloud): readonly IncomingMessage[] {
  const usedAt = new WeakMap<object, number>()
  const lost: IncomingMessage[] = []
  const onRequest = (message: unknown): void => {
    const { request } = message as { request: IncomingMessage }
    if (!request.headers['user-agent']?.includes('exec-env/AWS_Lambda')) return
    const now = clock.now()
    if (now - (usedAt.get(request.socket) ?? now) > IDLE_LIMIT) lost.push(request.destroy())
    else usedAt.set(request.socket, now)
  }
  subscribe('http.server.request.start', onRequest)
  onTestFinished(() => void unsubscribe('http.server.request.start', onRequest))
  return lost
}

function thing(aggregateId: string, availableAt?: Date): OutboxEvent {
  return thingHappened.create({ aggregateId, data: { text: 'whole' }, availableAt })
}

function complaints(cloud: LocalCloud, name: string): string[] {
  return cloud.logLines(name).filter((line) => /"(ERROR|WARN)"/.test(line))
}

function firingAlarms({ alarms }: LocalCloud): string[] {
  return alarms.all().flatMap((alarm) => (alarms.statusOf(alarm).state === 'ALARM' ? alarm.name : []))
}

async function statuses(setup: OutboxCloudSetup): Promise<unknown[]> {
  return (await readRows(setup)).map(({ obStatus }) => obStatus)
}

describe.each([
  ['a classic bus', false],
  ['a v2 bus', true],
])('while idle connections die, the sweeper of %s', (_, customEventBus) => {
  it('sends and archives in every sweep, without an error or an alarm', async () => {
    const setup = await setUpOutboxCloud(() => ({ customEventBus, archive: true }))
    const { cloud, outbox } = setup
    const lost = dropIdleConnections(cloud)
    await cloud.clock.advance('61s')
    for (let minute = 1; minute <= MINUTES; minute += 1) {
      const reminder = thing(`reminder ${minute}`, new Date(cloud.clock.now() + SECOND))
      await outbox.transact((tx) => tx.publish(reminder))
      await cloud.clock.advance('1m')
      // The reminder is on time, and the one before it has left the table.
      expect(await statuses(setup)).toEqual(['PUBLISHED'])
      const longDue = new Date(cloud.clock.now() - HOUR).toISOString()
      await editRow(setup, reminder, { obDue: `${longDue}#0badcafe` })
      expect(firingAlarms(cloud)).toEqual([])
    }
    expect(complaints(cloud, SWEEPER)).toEqual([])
    // The SDK's retry would hide a dead connection to DynamoDB or Lambda from the log.
    expect(lost).toHaveLength(0)

    // The relay keeps its connections, which shows that they do die.
    for (const aggregateId of ['first', 'second']) {
      await outbox.transact((tx) => tx.publish(thing(aggregateId)))
      await cloud.clock.advance('1m')
    }
    expect(lost).not.toHaveLength(0)
  })

  it('counts a real outage in its first sweep', async () => {
    const { cloud } = await setUpOutboxCloud(() => ({ customEventBus }))
    dropIdleConnections(cloud)
    await cloud.clock.advance('121s')
    expect(await sumOfMetric(cloud, METRIC.outage)).toBe(0)
    const service = customEventBus ? 'eventsv2' : 'events'
    cloud.faults.inject({ service, operation: 'PutEvents', kind: 'unavailable', times: 1 })
    await cloud.clock.advance('1m')
    expect(await sumOfMetric(cloud, METRIC.outage)).toBe(1)
  })
})

it('redrives each batch at its first try while idle connections die', async () => {
  const setup = await setUpOutboxCloud()
  const { cloud, outbox, queues, deadLetterQueueUrl, redriveQueueUrl } = setup
  const events = ['a', 'b', 'c', 'd', 'e', 'f'].map((aggregateId) => thing(aggregateId))
  const items = await outbox
    .batch()
    .add(...events)
    .items()
  await outbox.transact((tx) => {
    for (const { Put } of items) tx.put({ Item: { ...Put?.Item, obDetail: 'broken' } })
  })
  await cloud.clock.advance('1m')
  for (const [index, event] of events.entries())
    await editRow(setup, event, { obDetail: items[index]?.Put?.Item?.['obDetail'] })
  const notices = await receiveBodies(setup, deadLetterQueueUrl)
  expect(notices).toHaveLength(events.length)

  const lost = dropIdleConnections(cloud)
  for (const batch of [notices.slice(0, 3), notices.slice(3)]) {
    const Entries = batch.map((MessageBody, index) => ({ Id: String(index), MessageBody }))
    await queues.send(new SendMessageBatchCommand({ QueueUrl: redriveQueueUrl, Entries }))
    await cloud.clock.advance('2m')
  }
  expect(complaints(cloud, REDRIVE)).toEqual([])
  expect(complaints(cloud, SWEEPER)).toEqual([])
  expect(lost).toHaveLength(0)
  expect(await statuses(setup)).toEqual(events.map(() => 'PUBLISHED'))
  // The dead letters have raised their own alarm.
  expect(firingAlarms(cloud).filter((name) => !name.includes('dead-letters'))).toEqual([])
})
