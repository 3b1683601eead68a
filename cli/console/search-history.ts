import { type AggregateName, aggregateArgument } from '../commands/arguments.js'
import { DEFAULT_LIMIT } from '../commands/history/command.js'
import type { History } from '../commands/history/history.js'
import { readHistory } from '../commands/history/read-history.js'
import type { AwsClients } from '../commands/shared/aws/clients.js'
import type { OutboxResources } from '../commands/shared/aws/find-outbox.js'
import { resolveAggregate } from '../commands/shared/with-outbox.js'
import { ActionRefused } from './console-state.js'

/**
 * What `outbox history` answers for each outbox.
 *
 * @param now the local cloud's time, in milliseconds since the epoch
 * @throws ActionRefused if the text does not name an aggregate
 * @throws the SDK's error
 */
export async function searchHistory(
  clients: AwsClients,
  outboxes: readonly OutboxResources[],
  text: string,
  now: number,
): Promise<History[]> {
  const given = parseAggregate(text)
  const histories: History[] = []
  // One at a time, because outboxes can share a consumer, and a reader hides its dead letters from others.
  for (const outbox of outboxes) {
    const aggregate = await resolveAggregate(clients, outbox, given, { error: () => undefined })
    histories.push(await readHistory(clients, outbox, { aggregate, limit: DEFAULT_LIMIT }, now))
  }
  return histories
}

function parseAggregate(text: string): AggregateName {
  try {
    return aggregateArgument(text)
  } catch (error) {
    throw new ActionRefused((error as Error).message)
  }
}
