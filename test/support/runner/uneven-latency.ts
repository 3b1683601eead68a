import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll } from 'vitest'
import { Gateway } from '../../../local/cloud/gateway/gateway.js'

// The setup of `npm run test:uneven`. On an idle machine, the local cloud nearly always answers concurrent calls in the
// order in which they arrived. A test that relies on this fails only rarely, on a busy machine. Here some calls wait
// before and after they take effect, so that others overtake them.

/** The share of calls that wait, and the longest wait in milliseconds of real time. */
const SHARE = 0.15
const LONGEST_WAIT = 60

const { register } = Gateway.prototype

// An interceptor would not work: a test's own interceptors are added later, so they would run inside the delay.
Gateway.prototype.register = function (backend) {
  register.call(this, {
    service: backend.service,
    handle: async (call, request) => {
      await sometimesWait()
      const response = await backend.handle(call, request)
      await sometimesWait()
      return response
    },
  })
}

afterAll(() => {
  Gateway.prototype.register = register
})

async function sometimesWait(): Promise<void> {
  if (Math.random() < SHARE) await sleep(Math.random() * LONGEST_WAIT)
}
