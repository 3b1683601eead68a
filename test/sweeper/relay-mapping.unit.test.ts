import { GetEventSourceMappingCommand, LambdaClient, ResourceNotFoundException } from '@aws-sdk/client-lambda'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it } from 'vitest'
import { LambdaRelayMapping } from '../../lib/sweeper/grace.js'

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

  it('throws if the mapping cannot be read', async () => {
    const { lambda, mapping } = setUpMapping()
    lambda.on(GetEventSourceMappingCommand).rejects(Object.assign(new Error('no'), { name: 'AccessDenied' }))
    await expect(mapping.state()).rejects.toThrow('no')
  })
})
