import { ReceiveMessageCommand, SendMessageCommand } from '@aws-sdk/client-sqs'
import { expect, it } from 'vitest'
import { REDRIVE, RELAY } from '../support/cloud/outbox-cloud.js'
import { moveNotices } from '../support/cloud/queues.js'
import { readRows } from '../support/cloud/rows.js'
import { setUpDeadLetter } from './set-up.js'

/** The relay cannot send the notice here, so the sweeper sends it. */
const setUp = () =>
  setUpDeadLetter({
    fault: { service: 'sqs', operation: 'SendMessage', caller: RELAY, kind: 'unavailable', to: '10m' },
    advance: '15m',
  })

it('delivers a dead letter that is repaired and moved to the redrive queue', async () => {
  const setup = await setUp()
  const { cloud, ledger, repair } = setup
  const [dead] = await readRows(setup)
  expect(dead).toMatchObject({ obStatus: 'DEAD', obDeaths: 1, obAttempts: 1 })
  expect(String(dead?.['obShard'])).toMatch(/^D#/)

  await repair()
  await moveNotices(setup)
  await cloud.clock.advance('10m')
  await ledger.complete()
  const [row] = await readRows(setup)
  expect(row).toMatchObject({ obStatus: 'PUBLISHED', obDeaths: 1, obRedrivenBy: expect.any(String) })
  expect(row).not.toHaveProperty('obAttempts')
  expect(ledger.balance()).toMatchObject({ arrived: 1, lost: [], phantom: [], duplicates: 0 })
})

it('delivers the event once when the same notice is redriven twice', async () => {
  const setup = await setUp()
  const { cloud, queues, ledger, deadLetterQueueUrl, redriveQueueUrl, repair } = setup
  const { Messages: [notice] = [] } = await queues.send(
    new ReceiveMessageCommand({ QueueUrl: deadLetterQueueUrl, MaxNumberOfMessages: 1 }),
  )
  const MessageBody = notice?.Body ?? ''
  await repair()
  for (let times = 0; times < 2; times += 1) {
    await queues.send(new SendMessageCommand({ QueueUrl: redriveQueueUrl, MessageBody }))
    await cloud.clock.advance('10m')
  }
  await ledger.complete()
  expect(ledger.balance()).toMatchObject({ arrived: 1, lost: [], phantom: [], duplicates: 0 })
})

it('sends a new notice when a redriven event is still broken and dies again', async () => {
  const setup = await setUp()
  const { cloud, queues, deadLetterQueueUrl } = setup
  await moveNotices(setup)
  await cloud.clock.advance('15m')
  const [row] = await readRows(setup)
  expect(row).toMatchObject({ obStatus: 'DEAD', obDeaths: 2, obAttempts: 1 })
  const { Messages: notices = [] } = await queues.send(
    new ReceiveMessageCommand({ QueueUrl: deadLetterQueueUrl, MaxNumberOfMessages: 10 }),
  )
  expect(notices.map(({ Body = '' }) => JSON.parse(Body).deaths)).toEqual([2])
  // The new notice must not start another redrive.
  expect(cloud.invocations(REDRIVE)).toHaveLength(1)
})
