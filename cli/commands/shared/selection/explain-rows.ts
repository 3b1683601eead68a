import type { EventFilters } from '../../filter-options.js'
import type { Explanation } from '../../operation.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { listOpen, type RowStatus } from '../rows/list-rows.js'
import { filterHints, isFiltered, MAX_OTHERS, noMatchLine } from './no-match.js'

type Wanted = EventFilters & { readonly status: RowStatus }

/**
 * Says that nothing was found, and what the filters left out, so that a typo does not look like an empty outbox.
 *
 * @throws CliError, the SDK's error
 */
export async function explainNoRows(
  clients: AwsClients,
  outbox: OutboxResources,
  options: Wanted,
): Promise<Explanation> {
  const { status } = options
  const others =
    status === 'published' || !isFiltered(options)
      ? undefined
      : (await listOpen(clients, outbox, status, { limit: MAX_OTHERS + 1 })).rows
  const hints = [...filterHints(options, others), ...(await otherStatusHints(clients, outbox, options))]
  return { nothing: noMatchLine(status, options, others), hints }
}

/** Points to dead and scheduled events, because "No pending events" could suggest that everything was delivered. */
async function otherStatusHints(
  clients: AwsClients,
  outbox: OutboxResources,
  options: Wanted,
): Promise<string[]> {
  if (options.status !== 'pending' && options.status !== 'retrying') return []
  const hints: string[] = []
  for (const status of ['dead', 'scheduled'] as const) {
    const { rows } = await listOpen(clients, outbox, status, { ...options, limit: 1 })
    if (rows.length > 0) hints.push(`There are ${status} events. List them with --status ${status}.`)
  }
  return hints
}
