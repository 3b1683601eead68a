import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { marshall } from '@aws-sdk/util-dynamodb'
import type { DynamoDBRecord } from 'aws-lambda'
import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { NO_FAILURES, setUpRelay } from '../support/delivery/relay.js'
import type { Image } from '../support/delivery/rows.js'
import { ACCEPTED, each, MALFORMED, REFUSED } from '../support/delivery/scripted-destination.js'

/** Changes attributes in the record of a real row. Anyone who can invoke the function could send such a record. */
function forge(record: DynamoDBRecord | undefined, image: Readonly<Record<string, unknown>>): DynamoDBRecord {
  const forged = marshall(image) as Image
  return {
    ...record,
    dynamodb: { ...record?.dynamodb, NewImage: { ...record?.dynamodb?.NewImage, ...forged } },
  }
}

const FORGED = {
  obDetail: '{"metadata":{"eventId":"a1"},"data":{"of":"a forger"}}',
  obType: 'Forged',
  obSource: 'forger',
  obTime: '2026-01-01T00:00:00.000Z',
}

describe('Relay, with a forged record', () => {
  it('sends the event from the table, not from the record', async () => {
    const setup = setUpRelay()
    const [record] = setup.write(['a1'])
    const { obSource: source, obType: type, obDetail: detail, obTime: time } = setup.row('a1')
    expect(await setup.handle([forge(record, FORGED)])).toEqual(NO_FAILURES)
    expect(setup.destination.accepted).toEqual([
      { id: 'a1', aggregate: 'thing#a', source, type, detail, time },
    ])
    expect(setup.state('a1')).toBe('PUBLISHED')
  })

  it.each([
    ['invalid JSON', { obDetail: 'broken' }],
    ['an empty source', { obSource: '' }],
    ['a type that is too long', { obType: 'x'.repeat(1_000) }],
    ['an invalid time', { obTime: 'yesterday' }],
  ])('still publishes the row if the record has %s', async (_, image) => {
    const setup = setUpRelay()
    const [record] = setup.write(['a1'])
    expect(await setup.handle([forge(record, image)])).toEqual(NO_FAILURES)
    expect(setup.state('a1')).toBe('PUBLISHED')
    expect(setup.sink.counts).toEqual({ EventsPublished: 1 })
  })

  it('ignores the failure counts in the record', async () => {
    const setup = setUpRelay()
    const [record, other] = setup.write(['a1', 'b1'])
    setup.answer = each(({ detail }) => (detail.includes('a1') ? REFUSED : ACCEPTED))
    const image = { obAttempts: 50, obFailedAt: '2020-01-01T00:00:00.000Z', obDeaths: 7 }
    await setup.handle([forge(record, image), other].flatMap((one) => one ?? []))
    expect(setup.row('a1')).toMatchObject({ obStatus: 'PENDING', obAttempts: 1 })
    expect(setup.row('a1')['obFailedAt']).not.toBe(image.obFailedAt)
  })

  it.each(['P#eu-west-1#99', 'P#us-east-1#00'])(
    'hands the row over to its real shard and Region if the record says %s',
    async (obShard) => {
      const setup = setUpRelay()
      const [record, other] = setup.write(['a1', 'b1'])
      const shard = String(setup.row('a1')['obShard']).slice(1)
      setup.answer = each(({ detail }) => (detail.includes('a1') ? REFUSED : ACCEPTED))
      const forged = forge(record, { obShard })
      await setup.handle([forged, other].flatMap((one) => one ?? []))
      expect(setup.row('a1')['obShard']).toBe(`${OWNER.retry}${shard}`)
    },
  )

  it('builds the dead-letter notice from the table, not from the record', async () => {
    const setup = setUpRelay({ script: { answer: each(() => MALFORMED) } })
    const [record] = setup.write(['a1'])
    await setup.handle([forge(record, FORGED)])
    expect(setup.state('a1')).toBe('DEAD/operator')
    const [notice] = setup.sqs.commandCalls(SendMessageCommand)
    expect(notice?.args[0].input.MessageBody).toContain('ThingHappened')
    expect(JSON.stringify([notice?.args[0].input, setup.sink.lines])).not.toMatch(/forge/i)
  })

  it.each([
    ['another fence', { obDue: '2026-03-01T11:00:00.000Z#forged' }],
    ['a key that matches no row', { sk: 'a9' }],
  ])('sends and writes nothing if the record has %s', async (_, image) => {
    const setup = setUpRelay()
    const [record] = setup.write(['a1'])
    const before = { ...setup.row('a1') }
    expect(await setup.handle([forge(record, image)])).toEqual(NO_FAILURES)
    expect(setup.row('a1')).toEqual(before)
    expect([setup.sent(), setup.store.applied]).toEqual([[], []])
  })
})
