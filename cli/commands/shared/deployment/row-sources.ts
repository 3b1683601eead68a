// A writer can give a row any source, and the relay sends it. The search for consumers goes by the sources that the
// construct lists, so a command that has read rows adds theirs.

import { ENVIRONMENT, parseSources } from '../../../../lib/environment.js'
import type { Deployment } from './deployment.js'
import { type ConsumerSearch, findProvenConsumers } from './find-consumers.js'
import { hasQueue } from './listeners.js'
import type { FoundConsumers } from './routes.js'
import type { PageLimit } from './stack-history.js'
import type { StackOptions } from './stacks-to-search.js'

/** The same deployment, as if its outbox also listed these sources. Both share what they have read. */
export function withRowSources(deployment: Deployment, sources: readonly string[]): Deployment {
  const { outbox } = deployment
  const [, ...additional] = new Set([...parseSources(outbox.environment), ...sources])
  const environment = { ...outbox.environment, [ENVIRONMENT.additionalSources]: JSON.stringify(additional) }
  return { ...deployment, outbox: { ...outbox, environment } }
}

export function listUnlistedSources(
  { outbox }: Pick<Deployment, 'outbox'>,
  events: readonly { readonly source?: string }[],
): string[] {
  const listed = parseSources(outbox.environment)
  return [...new Set(events.flatMap(({ source }) => source ?? []))].filter(
    (source) => !listed.includes(source),
  )
}

/** The further consumers that these unlisted sources lead to. @throws the SDK's error */
export async function findUnlistedConsumers(
  deployment: Deployment,
  { sources, known }: { readonly sources: readonly string[]; readonly known: FoundConsumers },
  options: StackOptions,
  pageLimit?: PageLimit,
): Promise<Pick<ConsumerSearch, 'routes' | 'unread'>> {
  if (sources.length === 0) return { routes: [], unread: [] }
  const { routes, unread } = await findProvenConsumers(
    withRowSources(deployment, sources),
    options,
    pageLimit,
  )
  return {
    routes: routes.filter(({ queueArn }) => !hasQueue(known.routes, queueArn)),
    unread: unread.filter(({ name }) => !known.unread.some((one) => one.name === name)),
  }
}
