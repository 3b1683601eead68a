import { DescribeEventBusCommand, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { describe, expect, it } from 'vitest'
import {
  awsError,
  BUS,
  CALL_TIMEOUT,
  EVENT,
  type EventBridgeSetup,
  setUpEventBridge,
} from '../support/delivery/event-bridge.js'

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

const MINUTE = 60_000

/** The names of the client's calls, in order. */
const callNames = ({ client }: EventBridgeSetup): string[] =>
  client.calls().map(({ args: [command] }) => command.constructor.name.replace(/Command$/, ''))

function setUpAcceptingBus(): EventBridgeSetup {
  const setup = setUpEventBridge()
  setup.client.on(PutEventsCommand).resolves({ Entries: [{ EventId: '1' }] })
  return setup
}

// PutEvents to a bus that does not exist reports success and drops the events.
// https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-putevents.html
describe('EventBridgeDestination, when it checks that the bus exists', () => {
  it('checks before the first call', async () => {
    const setup = setUpAcceptingBus()
    await setup.destination.send([EVENT])
    expect(callNames(setup)).toEqual(['DescribeEventBus', 'PutEvents'])
    expect(setup.client.commandCalls(DescribeEventBusCommand)[0]?.args[0].input).toEqual({ Name: BUS })
  })

  it('checks again only if the last check would be over a minute old at the end of the call', async () => {
    const setup = setUpAcceptingBus()
    await setup.destination.send([EVENT])
    setup.clock.advance(MINUTE - CALL_TIMEOUT)
    await setup.destination.send([EVENT])
    expect(callNames(setup)).toEqual(['DescribeEventBus', 'PutEvents', 'PutEvents'])
    setup.clock.advance(1)
    await setup.destination.send([EVENT])
    expect(callNames(setup).slice(3)).toEqual(['DescribeEventBus', 'PutEvents'])
  })

  it('measures the age of a check from its request, not from its response', async () => {
    const setup = setUpAcceptingBus()
    setup.client.on(DescribeEventBusCommand).callsFake(() => {
      setup.clock.advance(4_000)
      return {}
    })
    await setup.destination.send([EVENT])
    setup.clock.advance(MINUTE - CALL_TIMEOUT - 4_000)
    await setup.destination.send([EVENT])
    setup.clock.advance(1)
    await setup.destination.send([EVENT])
    expect(callNames(setup)).toEqual([
      'DescribeEventBus',
      'PutEvents',
      'PutEvents',
      'DescribeEventBus',
      'PutEvents',
    ])
  })

  it('shares one check between concurrent calls', async () => {
    const setup = setUpAcceptingBus()
    let answer = (): void => undefined
    setup.client.on(DescribeEventBusCommand).callsFake(
      () =>
        new Promise((resolve) => {
          answer = () => resolve({})
        }),
    )
    const calls = [1, 2, 3].map(() => setup.destination.send([EVENT]))
    await Promise.resolve()
    expect(callNames(setup)).toEqual(['DescribeEventBus'])
    answer()
    await Promise.all(calls)
    expect(callNames(setup)).toEqual(['DescribeEventBus', 'PutEvents', 'PutEvents', 'PutEvents'])
  })

  it('shares the check with a health check', async () => {
    const setup = setUpAcceptingBus()
    await setup.destination.healthCheck()
    await setup.destination.send([EVENT])
    expect(callNames(setup)).toEqual(['DescribeEventBus', 'PutEvents', 'PutEvents'])
  })

  it.each([
    ['ResourceNotFoundException', 400],
    ['AccessDeniedException', 400],
    ['ThrottlingException', 400],
    ['InternalException', 500],
  ])('sends nothing if the check fails with %s', async (name, status) => {
    const setup = setUpAcceptingBus()
    setup.client.on(DescribeEventBusCommand).rejects(awsError(name, status))
    expect(await setup.destination.send([EVENT])).toMatchObject({
      kind: 'unavailable',
      error: { code: name },
    })
    expect(await setup.destination.send([EVENT])).toMatchObject({ kind: 'unavailable' })
    expect(callNames(setup)).toEqual(['DescribeEventBus', 'DescribeEventBus'])
  })

  it('sends again as soon as the bus exists', async () => {
    const setup = setUpAcceptingBus()
    setup.client
      .on(DescribeEventBusCommand)
      .rejectsOnce(awsError('ResourceNotFoundException', 400))
      .resolves({})
    await setup.destination.send([EVENT])
    expect(await setup.destination.send([EVENT])).toMatchObject({ kind: 'answered' })
  })

  it('waits until a failed check is a second old before it asks again', async () => {
    const { destination, client, clock } = setUpAcceptingBus()
    const start = clock.now()
    const askedAt: number[] = []
    client.on(DescribeEventBusCommand).callsFake(() => {
      askedAt.push(clock.now() - start)
      clock.advance(300)
      throw awsError('InternalException', 500)
    })
    await destination.send([EVENT])
    await Promise.all([destination.send([EVENT]), destination.send([EVENT]), destination.healthCheck()])
    await destination.healthCheck()
    clock.advance(2_000)
    await destination.send([EVENT])
    expect(askedAt).toEqual([0, 1_000, 2_000, 4_300])
  })

  it('waits no more than that second if the clock was set back', async () => {
    const { destination, client, clock } = setUpAcceptingBus()
    client.on(DescribeEventBusCommand).rejects(awsError('InternalException', 500))
    await destination.send([EVENT])
    clock.advance(-60 * MINUTE)
    await destination.send([EVENT])
    expect(clock.sleeps).toEqual([1_000])
  })

  it('uses one time limit for the check and the call', async () => {
    const setup = setUpAcceptingBus()
    await setup.destination.send([EVENT])
    const limits = setup.client
      .calls()
      .map(({ args }: { args: readonly unknown[] }) => (args[1] as { abortSignal?: unknown }).abortSignal)
    expect(limits).toEqual([expect.any(AbortSignal), limits[0]])
    expect(limits[1]).toBe(limits[0])
  })

  it('sends nothing to a bus that was deleted a minute ago', async () => {
    const setup = setUpAcceptingBus()
    await setup.destination.send([EVENT])
    setup.client.on(DescribeEventBusCommand).rejects(awsError('ResourceNotFoundException', 400))
    setup.clock.advance(MINUTE)
    expect(await setup.destination.send([EVENT])).toMatchObject({ kind: 'unavailable' })
    expect(setup.client.commandCalls(PutEventsCommand)).toHaveLength(1)
  })

  it('checks again if the clock was set back since the last check', async () => {
    const { destination, client, clock } = setUpAcceptingBus()
    await destination.send([EVENT])
    clock.advance(-60 * MINUTE)
    // The bus is deleted, and half an hour passes. By the clock, the last check is still in the future.
    client.on(DescribeEventBusCommand).rejects(awsError('ResourceNotFoundException', 400))
    clock.advance(30 * MINUTE)
    expect(await destination.send([EVENT])).toMatchObject({ kind: 'unavailable' })
  })
})
