import type { BatchGetCommand, DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { InboxReader } from '../../../lib/consumer/inbox/inbox-reader.js'

/** Creates a reader for a table that has every key except `absent`, never reads `throttled`, and rejects `bad`. */
function setUp() {
  const calls: string[][] = []
  const send = vi.fn(async ({ input }: BatchGetCommand) => {
    const keys = input.RequestItems?.['inbox']?.Keys ?? []
    const ids = keys.map(({ pk }) => pk)
    calls.push(ids)
    if (ids.includes('bad')) throw Object.assign(new Error('Invalid key'), { name: 'ValidationException' })
    return {
      Responses: { inbox: keys.filter(({ pk }) => pk !== 'absent' && pk !== 'throttled').reverse() },
      UnprocessedKeys: { inbox: { Keys: keys.filter(({ pk }) => pk === 'throttled') } },
    }
  })
  const client = { send } as unknown as DynamoDBDocumentClient
  const reader = new InboxReader(client, { tableName: 'inbox', keys: { partitionKey: 'pk' } })
  /** Returns the IDs of the items, or the error's name. */
  const read = (...ids: string[]) =>
    reader.read(ids.map((pk) => ({ pk }))).then(
      (items) => items.map((item) => item?.['pk']),
      (error: Error) => error.name,
    )
  return { read, calls, send }
}

afterEach(() => vi.useRealTimers())

describe('InboxReader', () => {
  it('answers reads that start together from one call, which has each key once', async () => {
    const { read, calls } = setUp()
    expect(await Promise.all([read('a', 'b'), read('absent', 'b')])).toEqual([
      ['a', 'b'],
      [undefined, 'b'],
    ])
    expect(calls).toEqual([['a', 'b', 'absent']])
  })

  it('puts at most 100 keys into a call', async () => {
    const { read, calls } = setUp()
    const reads = [
      ['odd'],
      ...Array.from({ length: 120 }, (_, index) => [`event ${index}`, `order ${index}`]),
    ]
    expect(await Promise.all(reads.map((ids) => read(...ids)))).toEqual(reads)
    expect(calls.map(({ length }) => length).sort((a, b) => a - b)).toEqual([42, 99, 100])
  })

  it('never answers a read from a call that was sent before it started', async () => {
    const { read, send } = setUp()
    let late: Promise<unknown> | undefined
    send.mockImplementationOnce(async () => {
      late = read('a')
      return { Responses: { inbox: [] }, UnprocessedKeys: { inbox: { Keys: [] } } }
    })
    expect(await Promise.all([read('a'), read('b')])).toEqual([[undefined], [undefined]])
    expect(await late).toEqual(['a'])
  })

  it('repeats only the read whose key was skipped, and fails it if that happens again', async () => {
    const { read, calls } = setUp()
    expect(await Promise.all([read('a'), read('b', 'throttled')])).toEqual([['a'], 'UnprocessedKeys'])
    expect(calls.slice(1)).toEqual([['b', 'throttled'], ['throttled']])
  })

  it('reads skipped keys again for as long as each call gets further', async () => {
    const { read, send } = setUp()
    send.mockImplementation(async ({ input }) => {
      const keys = input.RequestItems?.['inbox']?.Keys ?? []
      return { Responses: { inbox: keys.slice(0, 1) }, UnprocessedKeys: { inbox: { Keys: keys.slice(1) } } }
    })
    expect(await read('a', 'b', 'c')).toEqual(['a', 'b', 'c'])
    expect(send).toHaveBeenCalledTimes(3)
  })

  it('fails only the read whose key DynamoDB rejects', async () => {
    const { read } = setUp()
    expect(await Promise.all([read('a'), read('bad'), read('b')])).toEqual([
      ['a'],
      'ValidationException',
      ['b'],
    ])
  })

  it('does not repeat a read that failed alone', async () => {
    const { read, calls } = setUp()
    expect(await read('bad')).toBe('ValidationException')
    expect(calls).toEqual([['bad']])
  })

  it('needs no timer', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'setImmediate', 'queueMicrotask'] })
    const { read, calls } = setUp()
    await Promise.all([read('a'), read('b')])
    expect(calls).toEqual([['a', 'b']])
  })
})
