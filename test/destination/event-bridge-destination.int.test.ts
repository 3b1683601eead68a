import { createServer, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { afterEach, describe, expect, it } from 'vitest'
import { BUS_CALLS } from '../../lib/aws/function-clients.js'
import { EventBridgeDestination } from '../../lib/destination/event-bridge-destination.js'
import { systemClock } from '../../lib/util/clock.js'
import { EVENT } from '../support/delivery/event-bridge.js'

const CALL_TIMEOUT = 50

let server: Server
let client: EventBridgeClient

afterEach(async () => {
  client.destroy()
  server.closeAllConnections()
  await new Promise((resolve) => server.close(resolve))
})

/** Starts a fake EventBridge server with these handlers, and returns a destination for it. */
async function listen(
  putEvents: (response: ServerResponse) => void,
  describeEventBus = (response: ServerResponse): void => void response.end('{}'),
  callTimeout = CALL_TIMEOUT,
): Promise<EventBridgeDestination> {
  server = createServer((request, response) => {
    request.resume()
    request.on('end', () => {
      response.setHeader('content-type', 'application/x-amz-json-1.1')
      if (String(request.headers['x-amz-target']).endsWith('PutEvents')) putEvents(response)
      else describeEventBus(response)
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  client = new EventBridgeClient({
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    region: 'eu-west-1',
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
    ...BUS_CALLS,
  })
  return new EventBridgeDestination({
    client,
    eventBusArn: 'arn:aws:events:eu-west-1:111122223333:event-bus/shop',
    name: 'shop',
    callTimeout,
    clock: systemClock,
  })
}

// These tests wait in real time, because the limit must abort a real socket.
describe('EventBridgeDestination, with a server that hangs', () => {
  it('gives up at the time limit if there is no response', async () => {
    const destination = await listen(() => undefined)
    expect(await destination.send([EVENT])).toMatchObject({ kind: 'unavailable' })
  })

  it('gives up at the time limit if the response stops halfway', async () => {
    const destination = await listen((response) => void response.write('{"Entries":[{"EventId"'))
    expect(await destination.send([EVENT])).toMatchObject({ kind: 'unavailable' })
  })

  it('gives up at the time limit if the check for the bus hangs', async () => {
    const destination = await listen(
      () => undefined,
      () => undefined,
    )
    expect(await destination.send([EVENT])).toMatchObject({ kind: 'unavailable' })
    expect(await destination.healthCheck()).toBeDefined()
  })
})

it('treats a truncated success response as lost, because it does not show what was accepted', async () => {
  const destination = await listen((response) => void response.end('{"Entries":[{"EventId"'))
  expect(await destination.send([EVENT])).toMatchObject({ kind: 'unavailable' })
})

it('recognises status 413 even if the body is cut off', async () => {
  const destination = await listen(
    (response) => void response.writeHead(413).write('Too', () => response.destroy()),
    undefined,
    30_000,
  )
  expect(await destination.send([EVENT])).toMatchObject({ kind: 'too-large' })
})
