import type { Message } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import { compilePattern } from '../../../../../cloud/services/events/pattern/event-pattern.js'
import {
  BatchCollector,
  type CollectorSettings,
} from '../../../../../cloud/services/lambda/event-source-mapping/queue/batch-collector.js'
import { ManualClock } from '../../manual-clock.js'

interface Calls {
  /** How many messages each receive asked for. */
  readonly receives: number[]
  readonly deleted: string[]
  readonly released: string[]
}

const bodiesOf = (messages: readonly Message[]): string[] => messages.map(({ Body }) => Body ?? '')

/** A collector whose queue responds to each receive with the next entry: bodies, an error, or a function's result. */
function setUp(
  responses: readonly (
    | readonly string[]
    | Error
    | ((
        clock: ManualClock,
        stop: AbortController,
        signal: AbortSignal,
      ) => readonly string[] | Promise<readonly string[]>)
  )[],
  settings: Partial<CollectorSettings> = {},
) {
  const clock = new ManualClock()
  const stopping = new AbortController()
  const remaining = [...responses]
  const calls: Calls = {
    receives: [],
    deleted: [],
    released: [],
  }
  const collector = new BatchCollector(
    {
      batchSize: 10,
      batchingWindowSeconds: 0,
      filters: [],
      eventSourceArn: 'arn:aws:sqs:eu-west-1:000000000000:orders',
      ...settings,
    },
    {
      receive: async (maximum, signal) => {
        calls.receives.push(maximum)
        const response = remaining.shift()
        if (response === undefined) throw new Error('one receive too many')
        if (response instanceof Error) throw response
        const bodies = typeof response === 'function' ? await response(clock, stopping, signal) : response
        return bodies.map((Body) => ({ Body }))
      },
      delete: async (messages) => {
        calls.deleted.push(...bodiesOf(messages))
        return messages.length
      },
      release: async (messages) => void calls.released.push(...bodiesOf(messages)),
    },
    clock,
    { count: () => undefined },
  )
  return { ...calls, stopping, collect: async () => bodiesOf(await collector.collect(stopping.signal)) }
}

describe('BatchCollector without a batching window', () => {
  it('returns the messages of one receive', async () => {
    const { collect, receives } = setUp([['a', 'b']], { batchSize: 5 })
    expect(await collect()).toEqual(['a', 'b'])
    expect(receives).toEqual([5])
  })

  it('keeps receiving until there is a message', async () => {
    expect(await setUp([[], [], ['a']]).collect()).toEqual(['a'])
  })
})

describe('BatchCollector with a batching window', () => {
  it('keeps receiving until the batch is full', async () => {
    const { collect, receives } = setUp([['a', 'b'], ['c']], { batchSize: 3, batchingWindowSeconds: 60 })
    expect(await collect()).toEqual(['a', 'b', 'c'])
    expect(receives).toEqual([3, 1])
  })

  it('starts the window at the first message, and aborts a receive when the window ends', async () => {
    const { collect, receives } = setUp(
      [
        (clock) => {
          clock.advance(3_600_000)
          return ['a']
        },
        (clock) => {
          clock.advance(9_999)
          return ['b']
        },
        async (clock, _stop, signal) => {
          const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve))
          clock.advance(1)
          await aborted
          return []
        },
      ],
      { batchingWindowSeconds: 10 },
    )
    expect(await collect()).toEqual(['a', 'b'])
    expect(receives).toEqual([10, 9, 8])
  })

  it('returns early when the batch reaches the payload limit', async () => {
    const { collect } = setUp([['x'.repeat(1_000_000)], ['x'.repeat(6_000_000)]], {
      batchingWindowSeconds: 300,
    })
    expect((await collect()).map(({ length }) => length)).toEqual([1_000_000, 6_000_000])
  })

  it('returns the collected messages when a later receive fails', async () => {
    const { collect } = setUp([['a'], new Error('down')], { batchingWindowSeconds: 10 })
    expect(await collect()).toEqual(['a'])
  })
})

describe('BatchCollector', () => {
  it('throws when a receive fails before any message was collected', async () => {
    await expect(setUp([new Error('down')]).collect()).rejects.toThrow('down')
  })

  it('deletes filtered-out messages, which neither fill the batch nor start the window', async () => {
    const { collect, deleted } = setUp(
      [
        (clock) => {
          clock.advance(60_000)
          return ['{"a":2}']
        },
        ['{"a":1}', '{"a":2}'],
        ['{"a":1}'],
      ],
      { batchSize: 2, batchingWindowSeconds: 30, filters: [compilePattern({ body: { a: [1] } })] },
    )
    expect(await collect()).toEqual(['{"a":1}', '{"a":1}'])
    expect(deleted).toEqual(['{"a":2}', '{"a":2}'])
  })
})

describe('BatchCollector of a disabled mapping', () => {
  it('releases the messages that it has received', async () => {
    const { collect, released } = setUp(
      [
        ['a'],
        (_clock, stop) => {
          stop.abort()
          return ['b']
        },
      ],
      { batchingWindowSeconds: 10 },
    )
    expect(await collect()).toEqual([])
    expect(released).toEqual(['a', 'b'])
  })

  it('receives no more messages', async () => {
    const { collect, stopping, receives } = setUp([])
    stopping.abort()
    expect(await collect()).toEqual([])
    expect(receives).toEqual([])
  })
})
