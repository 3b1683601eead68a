import { expect, it } from 'vitest'
import { AccessKeys } from '../../../../local/cloud/gateway/access-keys.js'
import { serviceBackend } from '../../../../local/cloud/gateway/backend.js'
import { Gateway, type GatewayOptions } from '../../../../local/cloud/gateway/gateway.js'
import type { GatewayRequest } from '../../../../local/cloud/gateway/gateway-message.js'
import { Activity, HeldCalls } from '../../../../local/cloud/time/activity.js'
import { VirtualClock } from '../../../../local/cloud/time/virtual-clock.js'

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
