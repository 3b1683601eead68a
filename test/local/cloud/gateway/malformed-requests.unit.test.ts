import { expect, it } from 'vitest'
import { AccessKeys } from '../../../../local/cloud/gateway/access-keys.js'
import { serviceBackend } from '../../../../local/cloud/gateway/backend.js'
import { Gateway } from '../../../../local/cloud/gateway/gateway.js'
import { Activity, HeldCalls } from '../../../../local/cloud/time/activity.js'
import { VirtualClock } from '../../../../local/cloud/time/virtual-clock.js'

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
