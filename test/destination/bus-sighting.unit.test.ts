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
