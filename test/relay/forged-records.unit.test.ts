import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { marshall } from '@aws-sdk/util-dynamodb'
import type { DynamoDBRecord } from 'aws-lambda'
import { describe, expect, it } from 'vitest'
import { NONE, setUpRelay } from '../support/delivery/relay.js'
import type { Image } from '../support/delivery/rows.js'
import { ACCEPTED, each, MALFORMED, REFUSED } from '../support/delivery/scripted-destination.js'

/** The record of a row that is there, with a part of the image forged: whoever may invoke the function can send it. */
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

describe('a forged record', () => {
  it('has the event sent as its row says it', async () => {
    const world = setUpRelay()
    const [record] = world.write(['a1'])
    const { obSource: source, obType: type, obDetail: detail, obTime: time } = world.row('a1')
    expect(await world.handle([forge(record, FORGED)])).toEqual(NONE)
    expect(world.destination.accepted).toEqual([
      { id: 'a1', aggregate: 'thing#a', source, type, detail, time },
    ])
    expect(world.state('a1')).toBe('PUBLISHED/-')
  })

  it.each([
    ['no JSON', { obDetail: 'broken' }],
    ['no source', { obSource: '' }],
    ['a type that is too long', { obType: 'x'.repeat(1_000) }],
    ['no time', { obTime: 'yesterday' }],
  ])('with %s kills no row', async (_, image) => {
    const world = setUpRelay()
    const [record] = world.write(['a1'])
    expect(await world.handle([forge(record, image)])).toEqual(NONE)
    expect(world.state('a1')).toBe('PUBLISHED/-')
    expect(world.sink.counts).toEqual({ EventsPublished: 1 })
  })

  it('brings no account of its own', async () => {
    const world = setUpRelay()
    const [record, other] = world.write(['a1', 'b1'])
    world.answer = each(({ detail }) => (detail.includes('a1') ? REFUSED : ACCEPTED))
    const image = { obAttempts: 50, obFailedAt: '2020-01-01T00:00:00.000Z', obDeaths: 7 }
    await world.handle([forge(record, image), other].flatMap((one) => one ?? []))
    expect(world.row('a1')).toMatchObject({ obStatus: 'PENDING', obAttempts: 1 })
    expect(world.row('a1')['obFailedAt']).not.toBe(image.obFailedAt)
  })

  it.each(['P#eu-west-1#99', 'P#us-east-1#00'])(
    'under %s leaves its row in the shard of its aggregate, in its own Region',
    async (obShard) => {
      const world = setUpRelay()
      const [record, other] = world.write(['a1', 'b1'])
      const shard = String(world.row('a1')['obShard']).slice(1)
      world.answer = each(({ detail }) => (detail.includes('a1') ? REFUSED : ACCEPTED))
      const forged = forge(record, { obShard })
      await world.handle([forged, other].flatMap((one) => one ?? []))
      expect(world.row('a1')['obShard']).toBe(`R${shard}`)
    },
  )

  it('has the dead letter of an event that is refused hold what the row holds', async () => {
    const world = setUpRelay({ script: { answer: each(() => MALFORMED) } })
    const [record] = world.write(['a1'])
    await world.handle([forge(record, FORGED)])
    expect(world.state('a1')).toBe('DEAD/D')
    const [notice] = world.sqs.commandCalls(SendMessageCommand)
    expect(notice?.args[0].input.MessageBody).toContain('ThingHappened')
    expect(JSON.stringify([notice?.args[0].input, world.sink.lines])).not.toMatch(/forge/i)
  })

  it.each([
    ['another fence', { obDue: '2026-03-01T11:00:00.000Z#forged' }],
    ['a key that is no row’s', { sk: 'a9' }],
  ])('with %s is about no row', async (_, image) => {
    const world = setUpRelay()
    const [record] = world.write(['a1'])
    const before = { ...world.row('a1') }
    expect(await world.handle([forge(record, image)])).toEqual(NONE)
    expect(world.row('a1')).toEqual(before)
    expect([world.sent(), world.store.applied]).toEqual([[], []])
  })
})
