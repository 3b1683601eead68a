import { EventBridgeV2Client } from '@aws-sdk/client-eventbridgev2'
import { cbor } from '@smithy/core/cbor'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { CustomBusDestination } from '../../lib/destination/custom-bus-destination.js'
import { safeId } from '../../lib/destination/custom-bus-ids.js'

const BUS = `arn:aws:events:eu-west-1:123456789012:event-busv2/shop/${'a'.repeat(25)}`
const EVENT = {
  id: 'e1',
  aggregate: 'Order#7',
  source: 'shop',
  type: 'Paid',
  detail: '{}',
  time: '2026-03-01T12:00:00.000Z',
}
const PUBLISHED = { EventId: 'x', SuccessCode: 'PUBLISHED' }

/** Uses the real client with a fake HTTP handler, so that requests and responses are really serialised. */
function setUp(response: object, statusCode = 200) {
  const requests: { Entries: { SystemMetadata?: Record<string, string> }[] }[] = []
  const client = new EventBridgeV2Client({
    region: 'eu-west-1',
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
    maxAttempts: 1,
    requestHandler: {
      handle: async ({ body }: { body: Uint8Array }) => {
        requests.push(cbor.deserialize(body))
        const headers = { 'smithy-protocol': 'rpc-v2-cbor' }
        return { response: { statusCode, headers, body: cbor.serialize(response) } }
      },
    },
  })
  const count = vi.fn()
  const bus = new CustomBusDestination({
    client,
    eventBusArn: BUS,
    name: 'shop',
    callTimeout: 5_000,
    telemetry: { count },
  })
  return { bus, requests, count }
}

it('sends the event ID as the deduplication ID and the aggregate as the group', async () => {
  const { bus, requests } = setUp({ Entries: [PUBLISHED, PUBLISHED] })

  await bus.send([EVENT, { ...EVENT, id: 'e2', aggregate: 'Order#Müller & Co' }])

  expect(requests).toMatchObject([
    {
      EventBusArn: BUS,
      Entries: [
        {
          Source: 'shop',
          DetailType: 'Paid',
          Detail: '{}',
          Time: { tag: 1, value: 1_772_366_400 },
          SystemMetadata: { DeduplicationId: 'e1', EventGroupId: 'Order#7' },
        },
        {
          SystemMetadata: {
            DeduplicationId: 'e2',
            EventGroupId: expect.stringMatching(/^sha256:[\w-]{43}$/),
          },
        },
      ],
    },
  ])
})

it('sends the detail exactly as it was written', async () => {
  const { bus, requests } = setUp({ Entries: [PUBLISHED] })
  // Parsing and serialising it again would round the number and reorder the keys.
  const detail = '{"id":12345678901234567891,"1":1.0}'

  await bus.send([{ ...EVENT, detail }])

  expect(requests).toMatchObject([{ Entries: [{ Detail: detail }] }])
})

it('gives every text an ID that SQS accepts, and different texts different IDs', async () => {
  const text = fc.oneof(fc.string({ unit: 'binary' }), fc.stringMatching(/^[a-z]{126,130}$/))
  await fc.assert(
    fc.property(text, text, (one, other) => {
      expect(safeId(one)).toMatch(/^[!-~]{1,128}$/)
      expect(safeId(one) === safeId(other)).toBe(one === other)
    }),
  )
  expect(safeId(safeId('ü'))).not.toBe(safeId('ü'))
})

it('counts a deduplicated event as delivered', async () => {
  const { bus, count } = setUp({ Entries: [{ SuccessCode: 'DEDUPLICATED' }, PUBLISHED] })

  expect(await bus.send([EVENT, EVENT])).toMatchObject({
    entries: [{ kind: 'accepted' }, { kind: 'accepted' }],
  })
  expect(count).toHaveBeenCalledWith('EventsDeduplicated', 1)
})

it.each([
  [{ ErrorCode: 'ThrottlingException' }, 'aggregate-throttled'],
  [{ ErrorCode: 'LIMIT', ErrorMessage: 'Rate exceeded.' }, 'aggregate-throttled'],
  [{ ErrorCode: 'INTERNAL_ERROR', EventId: 'x' }, 'internal'],
  [{ ErrorCode: 'ACCESS_DENIED' }, 'denied'],
  [{ ErrorCode: 'MalformedDetail' }, 'malformed'],
  [{ ErrorCode: 'ValidationError' }, 'refused'],
  [{ ErrorCode: 'VALIDATION_ERROR', ErrorMessage: "Value 'rate exceeded' at 'detail' is wrong" }, 'refused'],
  [{}, 'internal'],
])('reads the entry %j as %s', async (entry, kind) => {
  expect(await setUp({ Entries: [entry] }).bus.send([EVENT])).toMatchObject({ entries: [{ kind }] })
})

it('trusts no entry of a response that is too short', async () => {
  const result = await setUp({ Entries: [PUBLISHED] }).bus.send([EVENT, EVENT])

  expect(result).toMatchObject({ entries: [{ kind: 'internal' }, { kind: 'internal' }] })
})

it.each([
  ['ResourceNotFoundException', 404, 'refused'],
  ['InvalidStateException', 409, 'refused'],
  ['AccessDeniedException', 403, 'denied'],
  ['ThrottlingException', 429, 'throttled'],
  ['InternalException', 500, 'unavailable'],
])('fails the call and the health check with %s', async (code, status, kind) => {
  const { bus } = setUp({ __type: code, message: 'No' }, status)

  expect(await bus.send([EVENT])).toMatchObject({ kind, error: { code } })
  expect(await bus.healthCheck()).toMatchObject({ code })
})

it('rejects an event that is large enough to block a subscriber, and sends the others', async () => {
  const { bus, requests } = setUp({ Entries: [PUBLISHED] })
  const large = { ...EVENT, id: 'large', detail: JSON.stringify({ text: 'x'.repeat(250_000) }) }
  const rejected = { kind: 'malformed', error: { code: 'EventTooLarge' } }

  expect(await bus.send([large])).toMatchObject({ entries: [rejected] })
  expect(await bus.send([large, EVENT])).toMatchObject({ entries: [rejected, { kind: 'accepted' }] })
  expect(requests).toMatchObject([{ Entries: [{ SystemMetadata: { DeduplicationId: 'e1' } }] }])
})

it('sends a heartbeat that cannot be deduplicated', async () => {
  const { bus, requests } = setUp({ Entries: [PUBLISHED] })

  expect(await bus.healthCheck()).toBeUndefined()
  expect(requests[0]?.Entries).toEqual([
    { Source: 'serverless-outbox', DetailType: 'Outbox Heartbeat', Detail: '{"outbox":"shop"}' },
  ])
})
