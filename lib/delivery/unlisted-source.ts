import type { SendError } from '../destination/event-destination.js'

/** The error code of an event that became a dead letter only because of its source. */
export const UNLISTED_SOURCE = 'UnlistedSource'

/** Why the event must not be sent, if its source is not allowed. The source comes first, because a long error is cut. */
export function sourceError(source: string, allowed: readonly string[] | undefined): SendError | undefined {
  if (allowed === undefined || allowed.includes(source)) return undefined
  return {
    code: UNLISTED_SOURCE,
    message: `The outbox does not list the source \`${source}\`, and no consumer in its app takes it. If it is right, add it to \`additionalSources\`, deploy and redrive. If not, run \`outbox recover --from source:<name>\`. See docs/sources.md#an-unlisted-source`,
  }
}
