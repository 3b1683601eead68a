import type { LocalCloud } from 'serverless-outbox/local'

export const VERIFIER = 'Shop/Outbox/Verifier'

/** Starts a run by hand, once the latest events are old enough for it. The run waits on the cloud's clock. */
export async function runVerifier(cloud: LocalCloud): Promise<unknown> {
  await cloud.clock.advance('6m')
  const [result] = await Promise.all([cloud.invoke(VERIFIER, {}), cloud.clock.advance('2m')])
  return result.kind === 'success' ? result.payload : result
}
