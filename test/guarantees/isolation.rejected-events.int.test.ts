import { ReceiveMessageCommand } from '@aws-sdk/client-sqs'
import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { readRows } from '../support/cloud/rows.js'
import { arrivalDelay, expectWritesSucceeded, RELAY_DELAY } from './outages/expectations.js'
import { setUpOutage } from './outages/set-up.js'
import { IN_COMMIT_ORDER, MINUTE } from './set-up.js'

const INTERVAL = 5 * MINUTE

// A malformed event dies immediately, and its aggregate's later events follow without delay. An event that is rejected
// for another reason dies after `giveUpAfter`. The relay hands it over with its aggregate's later events, and the next
// sweep sends those.
it.each([
  { code: 'MalformedDetail', within: RELAY_DELAY, attempts: 1 },
  { code: 'InvalidArgument', within: MINUTE + INTERVAL + RELAY_DELAY, attempts: expect.any(Number) },
])(
  'an event that EventBridge rejects with $code becomes a dead letter, and the rest of its aggregate arrives in order',
  async ({ code, within, attempts }) => {
    const setup = await setUpOutage({
      props: () => ({
        sweeper: { interval: Duration.millis(INTERVAL), giveUpAfter: Duration.hours(1) },
      }),
      // All events are in one batch, so only the bad event can cause a delay.
      local: { streams: { shards: 1, ...IN_COMMIT_ORDER } },
    })
    const { cloud, writer, watch, ledger, queues, deadLetterQueueUrl } = setup
    cloud.faults.inject({
      service: 'events',
      operation: 'PutEvents',
      kind: 'partial',
      entries: ({ Detail: detail }) => String(detail).includes('poison'),
      code,
    })
    const bad = ['before', 'before', 'poison', 'after', 'after'].map((text) => writer.event(text, 'bad'))
    const good = Array.from({ length: 20 }, () => writer.event())
    await writer.commit(...good.slice(0, 10), ...bad, ...good.slice(10))
    await cloud.clock.advance('90m')

    const poison = bad[2]?.eventId ?? ''
    const { lost, phantom, altered, duplicates } = ledger.balance()
    expect({ lost, phantom, altered, duplicates }).toEqual({
      lost: [poison],
      phantom: [],
      altered: [],
      duplicates: 0,
    })
    for (const { eventId } of good) expect(arrivalDelay(setup, eventId)).toBeLessThan(RELAY_DELAY)
    const sameAggregate = bad.map(({ eventId }) => eventId).filter((eventId) => eventId !== poison)
    for (const eventId of sameAggregate) expect(arrivalDelay(setup, eventId)).toBeLessThan(within)
    expect(watch.accepted.filter((eventId) => sameAggregate.includes(eventId))).toEqual(sameAggregate)

    const rows = await readRows(setup)
    const dead = rows.filter(({ obStatus }) => obStatus === 'DEAD')
    expect(dead).toEqual([
      expect.objectContaining({ sk: poison, obDeaths: 1, obAttempts: attempts, obError: expect.any(String) }),
    ])
    const alive = rows.filter(({ sk }) => sk !== poison)
    expect(alive.filter(({ obStatus }) => obStatus !== 'PUBLISHED')).toEqual([])
    expect(alive.filter((row) => 'obAttempts' in row)).toEqual([])
    const { Messages: notices = [] } = await queues.send(
      new ReceiveMessageCommand({ QueueUrl: deadLetterQueueUrl, MaxNumberOfMessages: 10 }),
    )
    expect(notices.map(({ Body: body = '' }) => JSON.parse(body))).toEqual([
      expect.objectContaining({ errorCode: code, event: expect.objectContaining({ eventId: poison }) }),
    ])
    expectWritesSucceeded(setup)
  },
)
