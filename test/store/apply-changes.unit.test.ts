import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import { applyChanges } from '../../lib/store/apply-changes.js'
import { type ChangeResult, OutboxStore, type RowChange } from '../../lib/store/outbox-store.js'
import { FakeClock } from '../support/fake-clock.js'

const DONE: ChangeResult = { kind: 'done' }
const LOST: ChangeResult = { kind: 'condition-failed' }
const FAILED: ChangeResult = { kind: 'failed', errorCode: 'ThrottlingError' }

/** Returns the script's results, and records the keys of each call. */
class ScriptedStore extends OutboxStore {
  readonly applied: string[][] = []
  readonly #script: (changes: readonly RowChange[], call: number) => ChangeResult[]

  constructor(script: (changes: readonly RowChange[], call: number) => ChangeResult[]) {
    super(DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'eu-west-1' })), {
      tableName: 't',
      keys: { partitionKey: 'pk' },
      ttlAttribute: 'expiresAt',
    })
    this.#script = script
  }

  override async apply(changes: readonly RowChange[]): Promise<ChangeResult[]> {
    this.applied.push(changes.map(({ key }) => key.partition))
    return this.#script(changes, this.applied.length)
  }
}

const change = (partition: string): RowChange => ({
  key: { partition },
  transition: 'publish',
  values: { publishedAt: '', expiresAt: 0 },
})

async function apply(store: ScriptedStore, names: string, time: number) {
  const clock = new FakeClock()
  const results = await applyChanges([...names].map(change), {
    store,
    clock,
    random: () => 0.5,
    until: clock.now() + time,
  })
  return { kinds: results.map(({ kind }) => kind), sleeps: clock.sleeps }
}

describe('applyChanges', () => {
  it('writes once if every change succeeds', async () => {
    const store = new ScriptedStore((changes) => changes.map(() => DONE))
    expect(await apply(store, 'abc', 10_000)).toEqual({ kinds: ['done', 'done', 'done'], sleeps: [] })
    expect(store.applied).toEqual([['a', 'b', 'c']])
  })

  it('retries only the failed changes, with backoff', async () => {
    const store = new ScriptedStore((changes, call) =>
      changes.map(({ key }) => (key.partition === 'b' && call < 4 ? FAILED : DONE)),
    )
    const { kinds, sleeps } = await apply(store, 'abc', 10_000)
    expect(kinds).toEqual(['done', 'done', 'done'])
    expect(store.applied).toEqual([['a', 'b', 'c'], ['b'], ['b'], ['b']])
    // The backoffs are 50, 100 and 200 ms. Half of each is jitter, and `random` returns 0.5.
    expect(sleeps).toEqual([37.5, 75, 150])
  })

  it('does not retry a change whose condition failed', async () => {
    const store = new ScriptedStore((changes, call) =>
      changes.map(({ key }) => (key.partition === 'a' ? LOST : call === 1 ? FAILED : LOST)),
    )
    expect((await apply(store, 'ab', 10_000)).kinds).toEqual(['condition-failed', 'condition-failed'])
    expect(store.applied).toEqual([['a', 'b'], ['b']])
  })

  it('stops retrying at the deadline, and returns a result for each change', async () => {
    const store = new ScriptedStore((changes) =>
      changes.map(({ key }) => (key.partition === 'a' ? FAILED : DONE)),
    )
    const { kinds, sleeps } = await apply(store, 'ab', 10_000)
    expect(kinds).toEqual(['failed', 'done'])
    expect(sleeps.reduce((sum, sleep) => sum + sleep, 0)).toBeLessThan(10_000)
    expect(sleeps.every((sleep) => sleep <= 2_000)).toBe(true)
    expect(store.applied.length).toBeGreaterThan(6)
  })

  it('fails the changes without waiting if no time is left', async () => {
    const store = new ScriptedStore((changes) => changes.map(() => FAILED))
    expect(await apply(store, 'a', 0)).toEqual({ kinds: ['failed'], sleeps: [] })
  })
})
