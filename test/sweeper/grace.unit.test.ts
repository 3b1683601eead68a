import { GetEventSourceMappingCommand, LambdaClient, ResourceNotFoundException } from '@aws-sdk/client-lambda'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { LambdaRelayMapping } from '../../lib/sweeper/grace.js'
import { METRIC } from '../../lib/telemetry/names.js'
import { MINUTE, SECOND, setUpSweeper } from '../support/delivery/set-up-sweeper.js'

/** Sets up a stopped mapping, and a row that the sweeper may take only after the short grace period. */
function setUpStoppedMapping() {
  const setup = setUpSweeper()
  setup.mapping = () => ({ isStopped: true, changedAt: 1 })
  setup.write(OWNER.relay, ['a1'], -3 * MINUTE)
  return setup
}

describe('Grace, while the mapping is disabled or absent', () => {
  it.each([
    ['disabled', { isStopped: true, changedAt: 1 }],
    ['absent', { isStopped: true }],
  ])(
    'gets shorter once two sweeps, over a relay timeout apart, have found the mapping %s',
    async (_, state) => {
      const setup = setUpStoppedMapping()
      setup.mapping = () => state
      await setup.sweep()
      expect(setup.sent()).toEqual([])
      // A relay that was invoked just before the first check may run for another minute.
      setup.clock.advance(59 * SECOND)
      await setup.sweep()
      expect(setup.sent()).toEqual([])
      setup.clock.advance(2 * SECOND)
      await setup.sweep()
      expect(setup.sent()).toEqual(['a1'])
      expect(setup.sink.counts[METRIC.rescued]).toBe(1)
    },
  )

  it('still leaves rows alone that are less than two minutes old', async () => {
    const setup = setUpStoppedMapping()
    await setup.sweep()
    setup.clock.advance(2 * MINUTE)
    setup.write(OWNER.relay, ['b1'], -MINUTE)
    await setup.sweep()
    expect(setup.sent()).toEqual(['a1'])
  })

  it('needs two new checks after a cold start', async () => {
    const setup = setUpStoppedMapping()
    await setup.sweep()
    setup.clock.advance(2 * MINUTE)
    await setup.sweepInNewProcess()
    expect(setup.sent()).toEqual([])
  })
})

describe('Grace, when the mapping may have run between two checks', () => {
  it('starts over if a sweep found the mapping enabled', async () => {
    const setup = setUpStoppedMapping()
    await setup.sweep()
    setup.mapping = () => ({ isStopped: false })
    setup.clock.advance(MINUTE)
    await setup.sweep()
    setup.mapping = () => ({ isStopped: true, changedAt: 1 })
    setup.clock.advance(MINUTE)
    await setup.sweep()
    expect(setup.sent()).toEqual([])
  })

  it('starts over if the mapping was modified, even if no sweep found it enabled', async () => {
    const setup = setUpStoppedMapping()
    await setup.sweep()
    setup.mapping = () => ({ isStopped: true, changedAt: 2 })
    setup.clock.advance(2 * MINUTE)
    await setup.sweep()
    expect(setup.sent()).toEqual([])
    setup.clock.advance(61 * SECOND)
    await setup.sweep()
    expect(setup.sent()).toEqual(['a1'])
  })

  it('starts over and logs a warning if the mapping could not be read', async () => {
    const setup = setUpStoppedMapping()
    await setup.sweep()
    setup.mapping = () => {
      throw Object.assign(new Error('no'), { name: 'AccessDeniedException' })
    }
    setup.clock.advance(2 * MINUTE)
    await setup.sweep()
    setup.mapping = () => ({ isStopped: true, changedAt: 1 })
    await setup.sweep()
    expect(setup.sent()).toEqual([])
    expect(setup.sink.lines).toMatchObject([{ level: 'warn', errorCode: 'AccessDeniedException' }])
  })
})

function setUpMapping() {
  const client = new LambdaClient({ region: 'eu-west-1' })
  return { lambda: mockClient(client), mapping: new LambdaRelayMapping({ client, mappingId: 'the-uuid' }) }
}

describe('LambdaRelayMapping', () => {
  // Every state of https://docs.aws.amazon.com/lambda/latest/api/API_GetEventSourceMapping.html
  it.each(['Creating', 'Enabling', 'Enabled', 'Disabling', 'Updating', 'Deleting'])(
    'treats the state %s as enabled, because an invocation may be running or may start',
    async (State) => {
      const { lambda, mapping } = setUpMapping()
      lambda.on(GetEventSourceMappingCommand, { UUID: 'the-uuid' }).resolves({ State })
      expect(await mapping.state()).toMatchObject({ isStopped: false })
    },
  )

  it('reports a disabled mapping as stopped, with the time of its last change', async () => {
    const { lambda, mapping } = setUpMapping()
    lambda.on(GetEventSourceMappingCommand).resolves({ State: 'Disabled', LastModified: new Date(5) })
    expect(await mapping.state()).toEqual({ isStopped: true, changedAt: 5 })
  })

  it('reports a missing mapping as stopped', async () => {
    const { lambda, mapping } = setUpMapping()
    lambda
      .on(GetEventSourceMappingCommand)
      .rejects(new ResourceNotFoundException({ message: 'gone', $metadata: {} }))
    expect(await mapping.state()).toEqual({ isStopped: true })
  })

  it('tells the denial for a deleted mapping from a missing permission', async () => {
    const { lambda, mapping } = setUpMapping()
    const denyOn = (resource: string) =>
      lambda.on(GetEventSourceMappingCommand).rejects({
        name: 'AccessDeniedException',
        message: `User: sweeper is not authorized to perform: lambda:GetEventSourceMapping on resource: ${resource}`,
      })
    denyOn('*')
    expect(await mapping.state()).toEqual({ isStopped: true })
    denyOn('arn:aws:lambda:eu-west-1:111122223333:event-source-mapping:the-uuid')
    await expect(mapping.state()).rejects.toMatchObject({ name: 'AccessDeniedException' })
  })

  it('throws if the mapping cannot be read', async () => {
    const { lambda, mapping } = setUpMapping()
    lambda.on(GetEventSourceMappingCommand).rejects(Object.assign(new Error('no'), { name: 'AccessDenied' }))
    await expect(mapping.state()).rejects.toThrow('no')
  })
})
