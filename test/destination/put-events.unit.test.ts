import { DescribeEventBusCommand, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { describe, expect, it } from 'vitest'
import { awsError, BUS, EVENT, setUpEventBridge } from '../support/delivery/event-bridge.js'

describe('EventBridgeDestination.send', () => {
  it('sends each event exactly as it was written', async () => {
    const { destination, client } = setUpEventBridge()
    client.on(PutEventsCommand).resolves({ Entries: [{ EventId: '1' }, { EventId: '2' }] })
    const plain = {
      id: 'e2',
      aggregate: 'Order#1',
      source: 'shop',
      type: 'T',
      detail: '{ "b": 1,\n"a": 2 }',
      time: '2026-03-01T00:00:00.000Z',
    }

    expect(await destination.send([EVENT, plain])).toEqual({
      kind: 'answered',
      entries: [{ kind: 'accepted' }, { kind: 'accepted' }],
    })
    expect(client.commandCalls(PutEventsCommand).map(({ args }) => args[0].input)).toEqual([
      {
        Entries: [
          {
            EventBusName: BUS,
            Source: 'shop',
            DetailType: 'OrderPlaced',
            Detail: EVENT.detail,
            Time: new Date('2026-03-01T11:59:59.123Z'),
            TraceHeader: EVENT.traceHeader,
          },
          {
            EventBusName: BUS,
            Source: 'shop',
            DetailType: 'T',
            Detail: '{ "b": 1,\n"a": 2 }',
            Time: new Date('2026-03-01T00:00:00.000Z'),
            TraceHeader: undefined,
          },
        ],
      },
    ])
  })

  it('classifies the response entry by entry, in order', async () => {
    const { destination, client } = setUpEventBridge()
    client.on(PutEventsCommand).resolves({
      FailedEntryCount: 2,
      Entries: [
        { ErrorCode: 'MalformedDetail', ErrorMessage: 'Detail is malformed.' },
        { EventId: '2' },
        { ErrorCode: 'ThrottlingException' },
      ],
    })
    expect(await destination.send([EVENT, EVENT, EVENT])).toMatchObject({
      entries: [{ kind: 'malformed' }, { kind: 'accepted' }, { kind: 'throttled' }],
    })
  })

  it.each([
    [[{ EventId: '1' }], ['accepted', 'internal']],
    [[], ['internal', 'internal']],
    [undefined, ['internal', 'internal']],
  ])('treats missing entries as internal errors: %j', async (Entries, kinds) => {
    const { destination, client } = setUpEventBridge()
    client.on(PutEventsCommand).resolves({ FailedEntryCount: 0, Entries })
    expect(await destination.send([EVENT, EVENT])).toMatchObject({
      kind: 'answered',
      entries: kinds.map((kind) => ({ kind })),
    })
  })

  it('returns the failure of a whole call instead of throwing it', async () => {
    const { destination, client } = setUpEventBridge()
    client
      .on(PutEventsCommand)
      .rejectsOnce(awsError('InternalException', 500))
      .rejectsOnce(awsError('AccessDeniedException', 400))
      .rejectsOnce(awsError('ValidationException', 400, 'Total size of the entries is over the limit'))
    expect(await destination.send([EVENT])).toMatchObject({ kind: 'unavailable' })
    expect(await destination.send([EVENT])).toMatchObject({ kind: 'denied' })
    expect(await destination.send([EVENT])).toMatchObject({ kind: 'too-large' })
  })

  it('uses the limits and the entry size that EventBridge documents', () => {
    const { destination } = setUpEventBridge()
    expect([destination.maxEntries, destination.maxBytes]).toEqual([10, 1_000_000])
    // The time counts as 14 bytes. The bus name and the trace header do not count.
    const letters = {
      ...EVENT,
      source: 'ab',
      type: 'cde',
      detail: '{"x":"é"}',
      traceHeader: 'Root=1',
    }
    expect(destination.bytesOf(letters)).toBe(14 + 2 + 3 + 10)
  })
})

describe('EventBridgeDestination.healthCheck', () => {
  it('sends the heartbeat event, and passes if it is accepted', async () => {
    const { destination, client } = setUpEventBridge()
    client.on(PutEventsCommand).resolves({ Entries: [{ EventId: '1' }] })
    expect(await destination.healthCheck()).toBeUndefined()
    expect(client.commandCalls(PutEventsCommand).map(({ args }) => args[0].input)).toEqual([
      {
        Entries: [
          {
            EventBusName: BUS,
            Source: 'serverless-outbox',
            DetailType: 'Outbox Heartbeat',
            Detail: '{"outbox":"shop-outbox"}',
          },
        ],
      },
    ])
  })

  it.each([
    [{ Entries: [{ ErrorCode: 'NotAuthorizedForSourceException' }] }, 'NotAuthorizedForSourceException'],
    [{ Entries: [{ ErrorCode: 'ThrottlingException' }] }, 'ThrottlingException'],
    [{ Entries: [] }, 'NoAnswer'],
    [{}, 'NoAnswer'],
  ])('returns an error if the response is %j', async (answer, code) => {
    const { destination, client } = setUpEventBridge()
    client.on(PutEventsCommand).resolves(answer)
    expect(await destination.healthCheck()).toMatchObject({ code })
  })

  it('returns the error if the call fails', async () => {
    const { destination, client } = setUpEventBridge()
    client.on(PutEventsCommand).rejects(awsError('AccessDeniedException', 403))
    expect(await destination.healthCheck()).toEqual({ code: 'AccessDeniedException', message: 'Because' })
  })

  it('sends nothing when the bus is missing', async () => {
    const { destination, client } = setUpEventBridge()
    client.on(DescribeEventBusCommand).rejects(awsError('ResourceNotFoundException', 400))
    expect(await destination.healthCheck()).toMatchObject({ code: 'ResourceNotFoundException' })
    expect(client.commandCalls(PutEventsCommand)).toEqual([])
  })
})
