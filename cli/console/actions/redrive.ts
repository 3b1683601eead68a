import { readRow } from '../../../lib/delivery/pending-row.js'
import { OutboxStore } from '../../../lib/store/outbox-store.js'
import { keyText, type RowIdentity, rowKey } from '../../../lib/store/row.js'
import { UNATTENDED } from '../../commands/operation.js'
import { redrive as redriveOperation } from '../../commands/redrive/redrive.js'
import type { AwsClients } from '../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../commands/shared/aws/find-outbox.js'
import { readRows } from '../../commands/shared/rows/read-rows.js'
import { plural } from '../../commands/text.js'
import { ActionRefused } from '../console-state.js'

/** Events per second. A high rate does no harm locally. */
const RATE = 1_000
/** The most events that the result message lists by name. */
const MAX_NAMED = 3

/**
 * Runs `outbox redrive` for one event or for all dead letters.
 *
 * @throws ActionRefused when nothing was redriven
 * @throws CliError, the SDK's error
 */
export async function redrive(
  clients: AwsClients,
  outbox: OutboxResources,
  event: RowIdentity | undefined,
): Promise<string> {
  const chosen = event === undefined ? { all: true as const } : { aggregate: event }
  const operation = redriveOperation(clients, outbox, event === undefined ? [] : [event.eventId], {
    ...chosen,
    rate: RATE,
  })
  const { outcomes } = await operation.apply(await operation.select(UNATTENDED), UNATTENDED)
  const events = outcomes.filter(({ outcome }) => outcome === 'redriven').map(({ row }) => row.identity)
  const redriven = events.length
  if (redriven === 0)
    throw new ActionRefused(
      'Nothing was redriven: there is no such dead row. If the row was deleted, its notice stays in the queue: run `npx serverless-outbox orphans list --local`.',
    )
  const broken = await stillBroken(clients, outbox, events)
  const names = broken
    .slice(0, MAX_NAMED)
    .map(({ aggregateType, aggregateId }) => `${aggregateType}/${aggregateId}`)
  if (broken.length > MAX_NAMED) names.push(`${broken.length - MAX_NAMED} more`)
  return [
    `${plural(redriven, 'event')} redriven.`,
    ...(redriven > broken.length
      ? ['The sweeper sends them within a minute: advance the clock to see it.']
      : []),
    ...(broken.length > 0
      ? [
          `Still broken: ${names.join(', ')}. They will be dead again within a minute. Fix them first, then redrive.`,
        ]
      : []),
  ].join(' ')
}

/** DynamoDB's limit for one call. */
const MAX_READ = 100

/** Checks the first 100 rows, and returns those that are still invalid. Returns none if the table does not respond. */
export async function stillBroken<Event extends RowIdentity>(
  { documents }: Pick<AwsClients, 'documents'>,
  outbox: OutboxResources,
  events: readonly Event[],
): Promise<readonly Event[]> {
  const keyed = events.slice(0, MAX_READ).map((event) => ({ event, key: rowKey(event, outbox.keys) }))
  const store = new OutboxStore(documents, outbox)
  // A failed read is ignored, because the events have already been redriven.
  const rows = await readRows(
    store,
    keyed.map(({ key }) => key),
  ).catch(() => new Map<string, never>())
  return keyed.flatMap(({ event, key }) => {
    const item = rows.get(keyText(key))
    return item !== undefined && readRow(item, key)?.validationError !== undefined ? [event] : []
  })
}
