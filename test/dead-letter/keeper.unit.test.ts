import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { Keeper, MAX_LEFT_IN_QUEUE } from '../../lib/dead-letter/keeper.js'
import type { KeptLetter } from '../../lib/dead-letter/kept-letter.js'
import { RecordingSink } from '../support/delivery/recording-sink.js'
import { FakeClock, START } from '../support/fake-clock.js'

const DAY = 24 * 60 * 60_000

interface Letter {
  readonly id: string
  readonly days: number
  readonly group?: string
}

interface Entry {
  readonly Id: string
  readonly ReceiptHandle: string
}

/** A queue and a bucket in memory. `failAt` makes one call fail, before or after it takes effect. */
function setUp(
  letters: readonly Letter[],
  {
    fifo = false,
    failAt = -1,
    after = false,
    refuses = '',
    bodyBytes = 8,
    attributes = (): object => ({}),
  } = {},
) {
  const queue = new Map(letters.map((letter) => [letter.id, letter]))
  const hidden = new Set<string>()
  const bucket = new Map<string, KeptLetter>()
  const telemetry = new RecordingSink()
  const deletedBefore: number[] = []
  let calls = 0
  const call = async <Result>(act: () => Result): Promise<Result> => {
    const fails = calls++ === failAt
    if (fails && !after) throw new Error('interrupted')
    const result = act()
    if (fails) throw new Error('interrupted')
    return result
  }
  const receive = () => {
    const blocked = new Set(fifo ? [...hidden].map((id) => queue.get(id)?.group) : [])
    const batch = [...queue.values()].filter(({ id, group }) => !hidden.has(id) && !blocked.has(group))
    return batch.slice(0, 10).map(({ id, days, group }) => {
      hidden.add(id)
      const sent = { SentTimestamp: String(START - days * DAY), MessageGroupId: group }
      return {
        MessageId: id,
        ReceiptHandle: id,
        Body: Buffer.alloc(bodyBytes, id).toString(),
        Attributes: { ...sent, SequenceNumber: fifo ? '1' : undefined },
      }
    })
  }
  const send = async (command: { input: { Entries?: Entry[] } }) => {
    if (command.constructor.name === 'GetQueueAttributesCommand') return { Attributes: attributes() }
    return call(() => {
      const { Entries } = command.input
      if (Entries === undefined) return { Messages: receive() }
      for (const { ReceiptHandle: id } of Entries.filter((entry) => entry.ReceiptHandle !== refuses)) {
        hidden.delete(id)
        if (command.constructor.name === 'DeleteMessageBatchCommand') queue.delete(id)
      }
      return {
        Failed: Entries.filter((entry) => entry.ReceiptHandle === refuses).map(() => ({ Code: 'Refused' })),
      }
    })
  }
  const keeper = new Keeper({
    client: { send } as never,
    queueUrl: 'dead-letters',
    bucket: {
      add: (letter) => call(() => void bucket.set(letter.messageId, letter)),
      deleteBefore: (time) =>
        call(() => {
          deletedBefore.push(time)
          return bucket.size
        }),
    },
    clock: new FakeClock(),
    telemetry,
  })
  return {
    run: (remaining = () => 300_000) => keeper.run({ getRemainingTimeInMillis: remaining }),
    queued: () => [...queue.keys()],
    kept: () => [...bucket.keys()],
    calls: () => calls,
    hidden,
    deletedBefore,
    telemetry,
  }
}

const many = (count: number, name: string, days: number, group?: string): Letter[] =>
  Array.from({ length: count }, (_, place) => ({ id: `${name}${place}`, days, group }))
const ids = (letters: readonly Letter[]) => letters.map(({ id }) => id)

it('moves old letters that are behind young ones, and leaves the young ones in the queue', async () => {
  const [young, old] = [many(25, 'young', 6.9), many(3, 'old', 7.1)]
  const { run, queued, kept, hidden, telemetry } = setUp([...young, ...old])
  await run()
  expect([queued(), kept(), hidden.size]).toEqual([ids(young), ids(old), 0])
  expect(telemetry.counts).toEqual({ DeadLettersKept: 3 })
})

it('also moves young letters once it has skipped too many', async () => {
  const { run, queued, kept } = setUp(many(MAX_LEFT_IN_QUEUE + 20, 'young', 1))
  await run()
  expect([queued().length, kept().length]).toEqual([MAX_LEFT_IN_QUEUE, 20])
})

it('does not hold on to the bodies of the letters that stay', async () => {
  setFlagsFromString('--expose-gc')
  const collectGarbage = runInNewContext('gc')
  const usedMegabytes = () => {
    collectGarbage()
    return process.memoryUsage().heapUsed / 1e6
  }
  const { run, hidden } = setUp(many(500, 'young', 1), { bodyBytes: 100_000 })
  const before = usedMegabytes()
  let held = Number.NaN
  await run(() => {
    if (hidden.size === 500) held = usedMegabytes() - before
    return 300_000
  })
  expect(held).toBeLessThan(10)
})

it('keeps letters in the bucket forever by default', async () => {
  const { run, deletedBefore } = setUp([])
  await run()
  expect(deletedBefore).toEqual([Number.NEGATIVE_INFINITY])
})

it('moves even young letters and then fails, if each look would count towards another queue', async () => {
  const RedrivePolicy = JSON.stringify({ deadLetterTargetArn: 'arn:aws:sqs:r:1:parked', maxReceiveCount: 3 })
  const { run, kept, telemetry } = setUp(many(2, 'young', 1), { attributes: () => ({ RedrivePolicy }) })
  await expect(run()).rejects.toThrow('SQS can move dead letters to parked')
  expect([kept(), telemetry.counts]).toEqual([['young0', 'young1'], { DeadLettersKept: 2 }])
})

it("still moves old letters if it may not read the queue's attributes", async () => {
  const attributes = () => {
    throw new Error('denied')
  }
  const { run, kept, queued } = setUp([...many(1, 'young', 1), ...many(1, 'old', 8)], { attributes })
  await run()
  expect([kept(), queued()]).toEqual([['old0'], ['young0']])
})

describe('Keeper, with message groups', () => {
  const mixed = [...many(1, 'first', 9, 'a'), ...many(1, 'young', 1, 'a'), ...many(1, 'last', 9, 'a')]

  it('moves a FIFO group in order, up to its first young letter', async () => {
    const other = many(25, 'other', 9, 'b')
    const { run, queued, kept } = setUp([...mixed, ...other], { fifo: true })
    await run()
    expect([queued(), kept()]).toEqual([
      ['young0', 'last0'],
      ['first0', ...ids(other)],
    ])
  })

  it('ignores groups in a standard queue, so that an old letter does not expire behind a young one', async () => {
    const { run, queued } = setUp(mixed)
    await run()
    expect(queued()).toEqual(['young0'])
  })
})

it.each([false, true])('loses nothing when any one call fails (took effect: %s)', async (after) => {
  const letters = [...many(12, 'old', 8), ...many(2, 'young', 1)]
  const whole = setUp(letters)
  await whole.run()
  expect(whole.calls()).toBeGreaterThan(15)
  for (let failAt = 0; failAt < whole.calls(); failAt++) {
    const { run, queued, kept, hidden } = setUp(letters, { failAt, after })
    await expect(run()).rejects.toThrow('interrupted')
    expect(new Set([...queued(), ...kept()]).size).toBe(letters.length)
    hidden.clear()
    await run()
    expect([queued(), kept().sort()]).toEqual([whole.queued(), whole.kept().sort()])
  }
})

it.each([
  ['an upload', 1],
  ['the deletion', 3],
])(
  'puts every letter back if %s fails, so that the next run cannot succeed without them',
  async (_, failAt) => {
    const { run, hidden } = setUp([...many(2, 'old', 8), ...many(1, 'young', 1)], { failAt })
    await expect(run()).rejects.toThrow('interrupted')
    expect([...hidden]).toEqual([])
  },
)

it('fails if SQS does not delete a moved letter, but still emits its metric', async () => {
  const { run, telemetry } = setUp(many(2, 'old', 8), { refuses: 'old1' })
  await expect(run()).rejects.toThrow('SQS did not delete a dead letter that is now in the bucket: Refused')
  expect(telemetry.counts).toEqual({ DeadLettersKept: 2 })
})

it('fails if time runs out before the end of the queue', async () => {
  const { run, kept } = setUp(many(30, 'old', 8))
  await expect(run(() => (kept().length < 10 ? 300_000 : 60_000))).rejects.toThrow('ran out of time')
  expect(kept()).toHaveLength(10)
})
