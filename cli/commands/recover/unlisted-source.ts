// `recover --from source:<name>` for a name that was never the outbox's `source`, such as a misspelt one, or one that was
// removed from `additionalSources`. No deployment says what has replaced it, so the consumers' patterns decide.

import { parseRelayEnvironment, parseSources } from '../../../lib/environment.js'
import { CliError } from '../errors.js'
import { inlineCommand } from '../printed-command.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { listRelayNames } from '../shared/aws/mappings.js'
import { matchPatterns } from '../shared/aws/pattern-match.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { findSubscribedRoutes } from '../shared/deployment/routes.js'
import { describeFormerTable } from '../shared/leftovers/former-rows.js'
import type { Leftover } from '../shared/leftovers/leftover.js'
import { shellWord } from '../text.js'

export const SOURCE_PREFIX = 'source:'

/** The source that an event of this type gets, or why the event is left as it is. */
export type ChooseSource = (type: string) => { readonly source: string } | { readonly refusal: string }

/** @throws CliError if the outbox lists the source */
export function unlistedSource(outbox: OutboxResources, name: string, now: number): Leftover {
  const address = name.slice(SOURCE_PREFIX.length)
  if (parseSources(outbox.environment).includes(address))
    throw new CliError(
      `The outbox lists the source ${shellWord(address)}, so its events need no other. For their dead letters, use ${inlineCommand('redrive --error UnlistedSource')}`,
    )
  return { kind: 'source', name, address, stack: outbox.stack ?? '', leftAt: now, wasNeverDefault: true }
}

/** The events could be the other outbox's, which a new source would take from it. @throws CliError, the SDK's error */
export async function refuseSharedTable({ clients, outbox }: Deployment): Promise<void> {
  const { streamArn } = (await describeFormerTable(clients, outbox, outbox.tableName)) ?? {}
  const relays = streamArn === undefined ? [] : await listRelayNames(clients, streamArn)
  if (relays.length > 1)
    throw new CliError(
      `The table has ${relays.length} outboxes, so these events may be another one's. Give each outbox its own table, and then redrive them. See docs/writing.md#a-table-that-several-apps-share`,
    )
}

/**
 * An event gets the default source, unless its type is only consumed from other sources. If that is one listed source, it
 * gets that one. Any other could be another service's.
 *
 * @throws CliError if a consumer's rule cannot be read, the SDK's error
 */
export async function findSourceChoice(deployment: Deployment, { address }: Leftover): Promise<ChooseSource> {
  const { environment } = deployment.outbox
  const listed = parseSources(environment)
  const [defaultSource = ''] = listed
  const candidates = (parseRelayEnvironment(environment).allowedSources ?? listed).filter(
    (one) => one !== address,
  )
  const { routes, unread } = await findSubscribedRoutes(deployment, candidates)
  if (unread[0] !== undefined)
    throw new CliError(
      `Cannot tell which source the consumers take, because ${unread[0].name} cannot be read. ${inlineCommand('doctor')} says why`,
    )
  const patterns = routes.flatMap((route) => route.patterns)
  return (type) => {
    const taken = candidates.filter((source) => matchPatterns(patterns, { source, type }) !== 'no')
    const [source = defaultSource] = taken
    if (source === defaultSource || (taken.length === 1 && listed.includes(source))) return { source }
    return {
      refusal: `consumers take ${type} only from ${taken.join(' and ')}. Add ${address} to their \`sources\`, deploy, and redrive`,
    }
  }
}
