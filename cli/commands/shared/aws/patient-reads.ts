import type { STSClient } from '@aws-sdk/client-sts'
import { isThrottlingError } from '@smithy/core/retry'
import { backoff } from '../../../../lib/util/backoff.js'
import { systemClock } from '../../../../lib/util/clock.js'

const READ = /^(BatchGet|Describe|Get|List|Query|Scan)/
/** The pauses between these tries add up to between 11 and 23 seconds. Each try has the SDK's own attempts. */
const MAX_TRIES = 7
const BASE_DELAY = 1_000
const MAX_DELAY = 5_000

/**
 * Makes a client wait while its reads are throttled. The whole account shares the small quota of a control plane, so a
 * deployment can use it up for longer than the SDK waits. A busy app can do the same to a table.
 * Raising `maxAttempts` would also repeat every time-out.
 */
export function withPatientReads<Client extends { readonly middlewareStack: object }>(
  client: Client,
): Client {
  // The clients' middleware stacks differ only in their input and output types, which do not matter here.
  const stack = client.middlewareStack as STSClient['middlewareStack']
  stack.add(
    (next, { commandName = '' }) =>
      async (args) => {
        for (let tries = 1; ; tries += 1) {
          try {
            return await next(args)
          } catch (error) {
            if (tries === MAX_TRIES || !READ.test(commandName) || !isThrottled(error)) throw error
          }
          await systemClock.sleep(backoff({ tries, base: BASE_DELAY, cap: MAX_DELAY, random: Math.random }))
        }
      },
    { step: 'initialize' },
  )
  return client
}

export function isThrottled(error: unknown): boolean {
  return error instanceof Error && isThrottlingError(error as Parameters<typeof isThrottlingError>[0])
}
