// A writer can give a row any source, and the relay sends it. The search for consumers goes by the sources that the
// construct lists, so a command that has read rows adds theirs.

import { ENVIRONMENT, parseSources } from '../../../../lib/environment.js'
import type { Deployment } from './deployment.js'

/** The same deployment, as if its outbox also listed these sources. Both share what they have read. */
export function withRowSources(deployment: Deployment, sources: readonly (string | undefined)[]): Deployment {
  const { outbox } = deployment
  const [, ...additional] = new Set([...parseSources(outbox.environment), ...sources.filter(Boolean)])
  const environment = { ...outbox.environment, [ENVIRONMENT.additionalSources]: JSON.stringify(additional) }
  return { ...deployment, outbox: { ...outbox, environment } }
}
