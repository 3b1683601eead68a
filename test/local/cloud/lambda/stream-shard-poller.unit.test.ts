import { setImmediate as turn } from 'node:timers/promises'
import {
  DynamoDBStreamsClient,
  GetRecordsCommand,
  GetShardIteratorCommand,
} from '@aws-sdk/client-dynamodb-streams'
import { mockClient } from 'aws-sdk-client-mock'
import { beforeEach, describe, expect, it } from 'vitest'
import { Lane } from '../../../../local/cloud/lambda/event-source-mapping/stream/lane.js'
import {
  type Attempt,
  LaneDriver,
} from '../../../../local/cloud/lambda/event-source-mapping/stream/lane-driver.js'
import {
  ShardPoller,
  ShardReader,
} from '../../../../local/cloud/lambda/event-source-mapping/stream/shard-poller.js'
import { ManualClock } from './manual-clock.js'
import { policy, record, START } from './stream-fixture.js'

describe('ShardPoller', () => {
  const client = new DynamoDBStreamsClient({ region: 'eu-west-1' })
  const stream = mockClient(client)
  const pending = [record(1)]

  let isClosed: boolean
  let finished: number

  beforeEach(() => {
    isClosed = false
    finished = 0
    stream.reset()
    stream.on(GetShardIteratorCommand).resolves({ ShardIterator: 'iterator' })
    stream.on(GetRecordsCommand).callsFake(() => ({
      Records: [],
      ...(isClosed ? {} : { NextShardIterator: 'iterator' }),
    }))
  })

  /** A poller on an empty shard, with one lane for each given invoke function. */
  function setUp(...invocations: readonly (() => Promise<Attempt>)[]): {
    readonly poller: ShardPoller
    readonly lanes: readonly LaneDriver[]
  } {
    const clock = new ManualClock(START)
    const discard = async (): Promise<void> => undefined
    const lanes = invocations.map((invoke) => new LaneDriver(new Lane(policy()), { invoke, discard }, clock))
    const poller = new ShardPoller({
      reader: new ShardReader(client, 'arn', 'shard', undefined),
      lanes,
      eventSourceArn: 'arn',
      passes: () => true,
      clock,
      onRead: () => undefined,
      onProblem: async () => 'try-again',
      onFinished: () => {
        finished += 1
      },
    })
    return { poller, lanes }
  }

  const failToInvoke = (): Promise<Attempt> => Promise.reject(new Error('the lane is broken'))

  it.each([false, true])('rejects with the error of a failed lane (shard closed: %s)', async (closed) => {
    isClosed = closed
    const { poller, lanes } = setUp(failToInvoke)
    for (const lane of lanes) lane.offer(pending)
    await expect(poller.run(new AbortController().signal)).rejects.toThrow('the lane is broken')
    expect(finished).toBe(0)
  })

  it("waits for the other lanes' invocations before it rejects", async () => {
    let end = (_: Attempt): void => undefined
    const slow = (): Promise<Attempt> =>
      new Promise((resolve) => {
        end = resolve
      })
    const { poller, lanes } = setUp(failToInvoke, slow)
    for (const lane of lanes) lane.offer(pending)
    let isSettled = false
    const ran = poller.run(new AbortController().signal).finally(() => {
      isSettled = true
    })
    ran.catch(() => undefined)
    await turn()
    expect(isSettled).toBe(false)
    end({ kind: 'invoked', outcome: { kind: 'success' }, last: { requestId: 'request' } })
    await expect(ran).rejects.toThrow('the lane is broken')
  })
})
