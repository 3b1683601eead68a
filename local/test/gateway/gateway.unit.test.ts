import { expect, it } from 'vitest'
import { AccessKeys } from '../../cloud/gateway/access-keys.js'
import { serviceBackend } from '../../cloud/gateway/backend.js'
import { Gateway, type GatewayOptions } from '../../cloud/gateway/gateway.js'
import type { GatewayRequest } from '../../cloud/gateway/gateway-message.js'
import { Activity, HeldCalls } from '../../cloud/time/activity.js'
import { VirtualClock } from '../../cloud/time/virtual-clock.js'

function setUp(): Gateway {
  const activity = new Activity()
  const gateway = new Gateway({
    keys: new AccessKeys(),
    clock: new VirtualClock(activity),
    activity,
    heldCalls: new HeldCalls(),
    spies: { recordCall: () => undefined, warn: () => undefined },
  })
  for (const name of ['events', 'sts', 'lambda', 's3'])
    gateway.register(serviceBackend({ name, actions: {} }))
  return gateway
}

type Headers = Readonly<Record<string, string>>
const CBOR: Headers = { 'smithy-protocol': 'rpc-v2-cbor' }
const FORM: Headers = { 'content-type': 'application/x-www-form-urlencoded' }

it.each<[string, string, string, Headers, string, string]>([
  ['events', 'POST', '/', { 'x-amz-target': 'AWSEvents.constructor' }, '{}', 'UnknownOperationException'],
  ['events', 'POST', '/', { 'x-amz-target': 'AWSEvents.toString' }, '{}', 'UnknownOperationException'],
  ['events', 'POST', '/', { 'x-amz-target': 'constructor.GetItem' }, '{}', 'UnknownOperationException'],
  ['events', 'POST', '/', { 'x-amz-target': '__proto__.GetItem' }, '{}', 'UnknownOperationException'],
  ['constructor', 'POST', '/', FORM, 'Action=A', 'UnknownOperationException'],
  ['events', 'POST', '/service/AWSEventsV2/operation/PutEvents', CBOR, '{}', 'SerializationException'],
  ['events', 'POST', '/service/Other/operation/PutEvents', CBOR, '', 'UnknownOperationException'],
  ['s3', 'GET', '/archive/%zz', {}, '', 'InvalidURI'],
  ['s3', 'GET', '/%c3', {}, '', 'InvalidURI'],
  ['s3', 'PUT', '/archive/a', { 'x-amz-copy-source': 'archive/%zz' }, '', 'InvalidArgument'],
  ['lambda', 'POST', '/2015-03-31/functions/%zz/invocations', {}, '{}', 'ValidationException'],
  ['scheduler', 'GET', '/schedules/%zz', {}, '', 'ValidationException'],
])(
  'a malformed %s request gets a client error, which the SDK does not retry: %s %s %j',
  async (service, method, path, headers, body, code) => {
    const authorization = `AWS4-HMAC-SHA256 Credential=any/20260101/us-east-1/${service}/aws4_request`
    const response = await setUp().answer({
      method,
      url: new URL(path, 'http://gateway'),
      headers: { authorization, ...headers },
      body: Buffer.from(body),
      signal: new AbortController().signal,
    })
    expect([400, 404]).toContain(response.statusCode)
    expect(`${response.headers['x-amzn-errortype']} ${response.body.toString()}`).toContain(code)
  },
)

const REQUEST: GatewayRequest = {
  method: 'POST',
  url: new URL('http://gateway/'),
  headers: {
    'x-amz-target': 'AWSEvents.PutEvents',
    authorization: 'AWS4-HMAC-SHA256 Credential=any/20260101/us-east-1/events/aws4_request',
  },
  body: Buffer.from('{}'),
  signal: new AbortController().signal,
}

function failing(): never {
  throw new TypeError('payload')
}

it.each<[string, Partial<GatewayOptions>]>([
  ['recordCall', { spies: { recordCall: failing, warn: () => undefined } }],
  ['onServed', { onServed: failing }],
])(
  'a failing %s listener causes a warning, but neither fails the call nor keeps the cloud busy',
  async (_listener, options) => {
    const activity = new Activity()
    const warnings: string[] = []
    const warn = (warning: string): void => void warnings.push(warning)
    const spies = { recordCall: () => undefined, ...options.spies, warn }
    const gateway = new Gateway({
      keys: new AccessKeys(),
      clock: new VirtualClock(activity),
      activity,
      heldCalls: new HeldCalls(),
      ...options,
      spies,
    })
    gateway.register(serviceBackend({ name: 'events', actions: { PutEvents: async () => ({ done: true }) } }))
    const { statusCode, body } = await gateway.answer(REQUEST)
    expect([statusCode, body.toString()]).toEqual([200, '{"done":true}'])
    await activity.quiet()
    expect(warnings).toEqual([
      expect.stringMatching(/^A listener for events PutEvents failed: TypeError at /),
    ])
    expect(warnings.join()).not.toContain('payload')
  },
)
