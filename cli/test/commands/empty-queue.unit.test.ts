// A long poll can be empty although messages wait, and SQS's counts can be a minute old.

import {
  DeleteMessageBatchCommand,
  GetQueueAttributesCommand,
  ReceiveMessageCommand,
  SQSClient,
} from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { describe, expect, it, onTestFinished } from 'vitest'
import { systemClock } from '../../../lib/util/clock.js'
import { payment } from '../../../test/support/events.js'
import { UNATTENDED } from '../../commands/operation.js'
import { findOrphans } from '../../commands/orphans/find-orphans.js'
import { sendUndelivered } from '../../commands/recover/recover.js'
import { recoverLeftover } from '../../commands/recover/recover-leftover.js'
import { awsClients } from '../../commands/shared/aws/clients.js'
import { deleteNotices, findNotice } from '../../commands/shared/rows/notices.js'
import type { SelectedRow } from '../../commands/shared/rows/row-summary.js'
import { skipWaits } from './skip-waits.js'

const outbox = {
  name: 'outbox',
  tableName: 'table',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'expiresAt',
  deadLetterQueueUrl: 'queue',
  environment: {},
}
const BOOKS = {
  name: 'Books',
  queueUrl: 'new',
  deadLetterQueueUrl: '',
  isFifo: false,
  mappingState: '',
  bucket: 'kept',
  giveUpSeconds: 86_400,
}
const DEATH = { key: { partition: 'OUTBOX#Order#1', sort: 'e1' }, diedAt: '2026-03-01T12:00:00.000Z#1' }

interface Queue {
  readonly visible?: number
  /** How many more messages stay in flight elsewhere. */
  readonly hidden?: number
  /** How many of the first polls are empty. */
  readonly emptyPolls?: number
  /** How many deleted messages count as in flight for the first minute. */
  readonly stale?: number
  /** The counts are 0 until the first poll. */
  readonly isCountedLate?: boolean
  /** The visible messages come one a minute. */
  readonly trickles?: boolean
}

function setUp({ visible = 0, hidden = 0, emptyPolls = 0, stale = 0, isCountedLate, trickles }: Queue) {
  skipWaits(() => 0)
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  const sqs = mockClient(SQSClient)
  onTestFinished(() => {
    sqs.restore()
    clients.close()
  })
  const unread = Array.from({ length: visible }, (_, place) => ({
    MessageId: `m${place}`,
    ReceiptHandle: `m${place}`,
    Body: JSON.stringify(eventBridgeEvent(payment('42', place + 1), { source: 'shop' })),
    Attributes: { SentTimestamp: '1' },
  }))
  let [polls, deleted] = [0, 0]
  sqs.onAnyCommand().resolves({})
  sqs.on(ReceiveMessageCommand).callsFake(() => {
    polls += 1
    if (trickles)
      return { Messages: unread.splice(0, systemClock.now() / 60_000 - (visible - unread.length)) }
    return polls > emptyPolls ? { Messages: unread.splice(0, 10) } : {}
  })
  sqs.on(DeleteMessageBatchCommand).callsFake(({ Entries }) => {
    deleted += Entries.length
    return { Successful: Entries }
  })
  sqs.on(GetQueueAttributesCommand).callsFake(() => {
    const inFlight = visible - unread.length - deleted + hidden + (systemClock.now() < 60_000 ? stale : 0)
    const Attributes = {
      ApproximateNumberOfMessages: unread.length,
      ApproximateNumberOfMessagesNotVisible: inFlight,
    }
    return isCountedLate && polls === 0 ? {} : { Attributes }
  })
  return { clients, sqs, unread }
}

describe('`recover --from`', () => {
  function recover(queue: Queue, isFifo: boolean, feedback = UNATTENDED) {
    const { clients } = setUp(queue)
    const leftover = { kind: 'queue', name: 'queue', address: 'queue', stack: 'Shop', leftAt: 0 } as const
    const { apply } = recoverLeftover({ clients, outbox, from: 'queue', options: {}, clock: systemClock })
    return apply({ leftover, contents: { count: 0 }, consumer: { ...BOOKS, isFifo } }, feedback)
  }

  describe.each([false, true])('with `fifo` %s', (isFifo) => {
    it.each<[Queue, number, number]>([
      [{ visible: 5, emptyPolls: 1 }, 5, 0],
      [{ visible: 5, emptyPolls: 10 }, 5, 0],
      [{ visible: 5, emptyPolls: 1_000 }, 0, 5],
      [{ visible: 5, stale: 5 }, 5, 0],
      [{ stale: 5 }, 0, 0],
      [{ hidden: 2, stale: 5 }, 0, 2],
    ])('of %j moves %i and leaves %i', async (queue, moved, left) => {
      expect(await recover(queue, isFifo)).toMatchObject({ moved, left, complete: left === 0 })
    })
  })

  it('lets nothing overtake a hidden message that SQS had not counted at first', async () => {
    expect(await recover({ visible: 3, hidden: 1, isCountedLate: true }, true)).toMatchObject({
      moved: 0,
      left: 4,
    })
  })

  it('does not wait if the counts agree', async () => {
    await recover({ visible: 5 }, true)
    expect(systemClock.sleep).not.toHaveBeenCalled()
  })

  it('ends although a message stays hidden and new ones keep coming', async () => {
    expect(await recover({ visible: 60, hidden: 1, trickles: true }, false)).toMatchObject({
      moved: 3,
      complete: false,
    })
  })

  it('stops waiting when it is interrupted', async () => {
    const feedback = { ...UNATTENDED, isInterrupted: () => systemClock.now() > 0 }
    expect(await recover({ hidden: 1 }, false, feedback)).toMatchObject({ complete: false })
    expect(systemClock.sleep).toHaveBeenCalledOnce()
  })
})

// These messages are not a subscriber's records, so each one that is read stays.
it.each<[Queue, number]>([
  [{ visible: 1, emptyPolls: 1 }, 1],
  [{ hidden: 2 }, 2],
  [{ stale: 2 }, 0],
])('`recover` of %j on a v2 bus keeps %i', async (queue, kept) => {
  const run = { clients: setUp(queue).clients, outbox, options: {} }
  const eventBusArn = 'arn:aws:events:us-east-1:1:event-busv2/shop/1'
  const subscription = {
    eventBusArn,
    consumer: { ...BOOKS, maxMessageBytes: 1_024 },
    undeliveredUrl: 'queue',
    findRepeats: async () => new Map(),
  }
  expect(await sendUndelivered(run, subscription, UNATTENDED)).toMatchObject({ kept, complete: kept === 0 })
})

describe('a search for notices', () => {
  it.each([true, false])('reads past an empty poll (the role may count: %s)', async (mayCount) => {
    const { clients, sqs, unread } = setUp({ visible: 3, emptyPolls: 1 })
    if (!mayCount) sqs.on(GetQueueAttributesCommand).rejects({ name: 'AccessDenied' })
    expect(await findOrphans(clients, outbox)).toMatchObject({ isComplete: true })
    expect(unread).toEqual([])
  })

  it('says at once that it is incomplete while someone else holds a message', async () => {
    const { clients } = setUp({ hidden: 1 })
    expect(await findOrphans(clients, outbox)).toMatchObject({ isComplete: false, isCut: false })
    expect(await findNotice(clients, outbox, DEATH, systemClock)).toBe('unknown')
    expect(systemClock.sleep).not.toHaveBeenCalled()
  })

  it.each<[Queue, boolean]>([
    [{ stale: 1 }, true],
    [{ hidden: 1 }, false],
  ])('that waits for the counts of %j is complete: %s', async (queue, isComplete) => {
    const timing = { clock: systemClock, waits: true }
    expect(await deleteNotices(setUp(queue).clients, outbox, [DEATH as SelectedRow], timing)).toMatchObject({
      isComplete,
    })
  })
})
