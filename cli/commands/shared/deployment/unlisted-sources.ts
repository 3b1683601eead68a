// A writer can give a row a source that the construct does not list. The search for consumers misses those that take
// only that source, so a command that has seen such a row names them.

import { parseSources } from '../../../../lib/environment.js'
import { type MatchedEvent, matchPatterns } from '../aws/pattern-match.js'
import type { Deployment } from './deployment.js'
import type { NotSearched } from './find-consumers.js'
import { findSubscribedRoutes } from './routes.js'

/**
 * The further consumers whose live route may take one of these events.
 *
 * @param known the consumers that the search found. That search also reports a bus that cannot be read.
 */
export async function findUnlistedRoutes(
  deployment: Deployment,
  events: readonly MatchedEvent[],
  known: readonly { readonly queueArn?: string }[],
): Promise<NotSearched[]> {
  const listed = parseSources(deployment.outbox.environment)
  const unlisted = events.filter(({ source }) => source !== undefined && !listed.includes(source))
  if (unlisted.length === 0) return []
  const sources = [...new Set(unlisted.flatMap(({ source }) => source ?? []))]
  const { routes = [], unread = [] } =
    (await findSubscribedRoutes(deployment, sources).catch(() => undefined)) ?? {}
  const further = routes
    .filter(({ queueArn }) => !known.some((one) => one.queueArn === queueArn))
    .filter(({ patterns }) => unlisted.some((event) => matchPatterns(patterns, event) !== 'no'))
  return [...further, ...unread].map(({ name }) => ({
    place: `consumer ${name}`,
    why: explainUnlisted(sources),
  }))
}

export function explainUnlisted(sources: readonly string[]): string {
  return `the outbox does not list the source of its events. Add ${sources.join(', ')} to \`additionalSources\``
}
