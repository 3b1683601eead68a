// A writer can give a row any source, and the relay sends it. The search for consumers goes by the sources that the
// construct lists, so a command that has read rows adds theirs.

import { ENVIRONMENT, parseSources } from '../../../../lib/environment.js'
import { selectAppConsumers } from './app-consumers.js'
import type { StackOptions } from './consumer-stacks.js'
import type { Deployment } from './deployment.js'
import { type FoundRoute, findProvenConsumers } from './find-consumers.js'
import { hasQueue } from './listeners.js'
import type { FoundConsumers } from './routes.js'
import type { Reach } from './stack-history.js'

/** The same deployment, as if its outbox also listed these sources. Both share what they have read. */
export function withRowSources(deployment: Deployment, sources: readonly string[]): Deployment {
  const { outbox } = deployment
  const [, ...additional] = new Set([...parseSources(outbox.environment), ...sources])
  const environment = { ...outbox.environment, [ENVIRONMENT.additionalSources]: JSON.stringify(additional) }
  return { ...deployment, outbox: { ...outbox, environment } }
}

export function listUnlistedSources(
  { outbox }: Deployment,
  events: readonly { readonly source?: string }[],
): string[] {
  const listed = parseSources(outbox.environment)
  return [...new Set(events.flatMap(({ source }) => source ?? []))].filter(
    (source) => !listed.includes(source),
  )
}

type Consumers = FoundConsumers<FoundRoute>

export interface UnlistedConsumers {
  /** Those of the outbox's app, and routes that could not be read. A command fails if it cannot check them. */
  readonly own: Consumers
  /** Those of another outbox or app. A role for this outbox need not have access to them. */
  readonly foreign: Consumers
}

const NONE: Consumers = { routes: [], unread: [] }

/** The further consumers that these unlisted sources lead to. @throws the SDK's error */
export async function findUnlistedConsumers(
  deployment: Deployment,
  { sources, known }: { readonly sources: readonly string[]; readonly known: FoundConsumers },
  options: StackOptions,
  reach?: Reach['reach'],
): Promise<UnlistedConsumers> {
  if (sources.length === 0) return { own: NONE, foreign: NONE }
  const found = await findProvenConsumers(withRowSources(deployment, sources), options, reach)
  const routes = found.routes.filter(({ queueArn }) => !hasQueue(known.routes, queueArn))
  const unread = found.unread.filter(({ name }) => !known.unread.some((one) => one.name === name))
  const own = await selectAppConsumers(deployment, found, routes)
  return {
    own: { routes: own, unread },
    foreign: { routes: routes.filter((route) => !own.includes(route)), unread: [] },
  }
}

/** Listing another sender's source is unsafe, because `erase` would then delete that sender's dead letters too. */
export const UNLISTED_REASON: string =
  'it takes no source that the outbox lists, and its dead letters could not all be read or identified. ' +
  'Only if nobody else sends under its source, add that to `additionalSources` and run the command again'
