import type { DynamoDBRecord } from 'aws-lambda'
import { describe, expect, it } from 'vitest'
import type { SendResult } from '../../lib/destination/event-destination.js'
import type { RelaySetup } from '../support/delivery/relay.js'
import { NO_FAILURES, setUpRelay } from '../support/delivery/relay.js'
import { idOf } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  answered,
  type Script,
  timesOutFor,
  UNAVAILABLE,
} from '../support/delivery/scripted-destination.js'

/** Every call that contains this event fails with a server error. All other calls succeed. */
const poisoned =
  (id: string, result: SendResult = UNAVAILABLE): Script['answer'] =>
  (events) =>
    events.some((event) => idOf(event) === id) ? result : answered(events.map(() => ACCEPTED))

/** Retries from the checkpoint, as Lambda does. Returns the records that are left after `invocations`. */
async function handleWithRetries({ handle }: RelaySetup, records: DynamoDBRecord[], invocations: number) {
  let left = records
  for (let round = 0; round < invocations && left.length > 0; round += 1) {
    const [failure] = (await handle(left)).batchItemFailures
    if (failure === undefined) return []
    left = left.slice(left.findIndex(({ dynamodb }) => dynamodb?.SequenceNumber === failure.itemIdentifier))
  }
  return left
}

describe('Relay, when one event makes its whole call fail with a server error', () => {
  it('still publishes the events of other aggregates', async () => {
    const setup = setUpRelay({ script: { answer: poisoned('b1'), healthCheck: () => undefined } })
    const records = setup.write(['a1', 'b1', 'c1', 'd1'])
    const left = await handleWithRetries(setup, records, 50)
    expect(['a1', 'c1', 'd1'].map(setup.state)).toEqual(['PUBLISHED', 'PUBLISHED', 'PUBLISHED'])
    // The batch is finished, so it no longer blocks the shard.
    expect(left).toEqual([])
  })

  it('stops blocking the shard when the event is alone in its batch', async () => {
    const setup = setUpRelay({ script: { answer: poisoned('b1'), healthCheck: () => undefined } })
    const records = setup.write(['b1'])
    let answer = NO_FAILURES
    for (let round = 0; round < 50; round += 1) answer = await setup.handle(records)
    expect(answer).toEqual(NO_FAILURES)
  })

  it.each([1, 2, 4, 6, 10])(
    'finishes a batch within five invocations if %i of ten events make calls time out',
    async (count) => {
      const setup = setUpRelay()
      const all = [...'abcdefghij'].map((name) => `${name}1`)
      const bad = all.slice(0, count)
      setup.answer = timesOutFor(bad, setup.clock)
      expect(await handleWithRetries(setup, setup.write(all), 5)).toEqual([])
      // Healthy events that the relay has no time to separate from the bad ones go to the sweeper too.
      for (const id of all.slice(count)) expect(['PUBLISHED', 'PENDING/retry']).toContain(setup.state(id))
      expect(new Set(bad.map(setup.state))).toEqual(new Set(['PENDING/retry']))
    },
  )
})
