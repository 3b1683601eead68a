import { S3Client } from '@aws-sdk/client-s3'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { eventIdOf, MemoryLetters } from '../../bench/dead-letters/memory-letters.js'
import { listLetters } from '../../cli/commands/list/list-letters.js'
import { lettersReport } from '../../cli/commands/list/report.js'
import { UNATTENDED } from '../../cli/commands/operation.js'
import { redriveLetters } from '../../cli/commands/redrive/redrive-letters.js'
import { awsClients } from '../../cli/commands/shared/aws/clients.js'
import { DeadLetters } from '../../cli/commands/shared/consumers/dead-letters.js'
import { readEvidence } from '../../cli/commands/shared/outcomes/evidence.js'
import { readLetter } from '../../cli/commands/show/show-letter.js'
import { FakeClock } from '../support/fake-clock.js'

const COUNT = 100_000
const LAST = eventIdOf(COUNT - 1)
const consumer = {
  name: 'Mail',
  queueUrl: 'live',
  deadLetterQueueUrl: 'dead',
  isFifo: false,
  mappingState: 'Enabled',
  bucket: 'kept',
  giveUpSeconds: 86_400,
}
const outbox = {
  name: 'Shop',
  tableName: 'shop',
  keys: { partitionKey: 'pk' },
  ttlAttribute: 'ttl',
  environment: {},
}

afterEach(() => void vi.restoreAllMocks())

function setUp(letters: MemoryLetters, maxRead?: number) {
  const clients = { ...awsClients({ region: 'us-east-1' }), caller: async (): Promise<string> => 'operator' }
  // The table only gets the record of a redrive, whose calls are not counted.
  Object.assign(clients.documents, { send: async () => ({}) })
  Object.assign(letters, { calls: 0, downloads: 0 })
  Object.assign(clients.sqs, { send: letters.send })
  vi.spyOn(S3Client.prototype, 'send').mockImplementation(letters.send as never)
  const source = new DeadLetters(clients, consumer, { maxRead }, new FakeClock())
  onTestFinished(() => {
    source[Symbol.dispose]()
    clients.close()
  })
  return {
    source,
    list: async () =>
      lettersReport(await listLetters(source, { status: 'dead', limit: 20 }).select(UNATTENDED)),
    redrive: async (id: string) => {
      const { select, apply } = redriveLetters(source, outbox, [id], { rate: 50 })
      const { removal } = await apply(await select(UNATTENDED), UNATTENDED)
      return [...(removal?.removed.values() ?? [])].map(({ shown }) => shown.eventId)
    },
  }
}

describe('with 100,000 dead letters in the bucket', () => {
  const letters = new MemoryLetters(0, COUNT, 0)

  it('list --limit 20 downloads 21, and lists two pages of keys', async () => {
    const { json, hints } = await setUp(letters).list()
    const events = Array.from({ length: 20 }, (_, place) => ({ eventId: eventIdOf(place) }))
    expect(json).toMatchObject({ events, more: true, mayLackOlder: false })
    expect(hints?.[0]).toContain('There are 2000 or more')
    expect(letters).toMatchObject({ downloads: 21, calls: 26 })
  })

  it('show downloads only the last one', async () => {
    expect((await readLetter(setUp(letters).source, LAST, {})).body).toContain(LAST)
    expect(letters.downloads).toBe(2)
  })

  it("history downloads only its aggregate's letter", async () => {
    const { clients } = setUp(letters).source
    const deployment = { clients, outbox: { environment: {} }, consumer: async () => consumer }
    const route = {
      name: 'Mail',
      allPatterns: [],
      queueArn: 'arn:aws:sqs:us-east-1:1:live',
      undeliveredArns: [],
    }
    const aggregate = { aggregateType: 'Order', aggregateId: String(COUNT - 1) }
    expect(await readEvidence(deployment as never, route as never, { aggregate, limit: 100 })).toMatchObject({
      letters: [{ eventId: LAST }],
      letterGaps: [],
    })
    expect(letters.downloads).toBe(1)
  })

  it('redrive reaches the last one, and downloads no other', async () => {
    expect([await setUp(letters).redrive(LAST), letters.downloads]).toEqual([[LAST], 2])
  })
})

describe('with 100,000 dead letters in the queue', () => {
  it('list --limit 20 reads 300', async () => {
    const letters = new MemoryLetters(COUNT, 0, 0)
    expect((await setUp(letters).list()).hints?.[0]).toContain('There are about 100000')
    expect(letters.calls).toBe(62)
  })

  it('redrive reaches the last one with --max-read', async () => {
    expect(await setUp(new MemoryLetters(COUNT, 0, 0), 110_000).redrive(LAST)).toEqual([LAST])
  })
})
