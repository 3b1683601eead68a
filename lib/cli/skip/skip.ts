import { TransactionCanceledException } from '@aws-sdk/client-dynamodb'
import { TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { type Aggregate, InboxStore } from '../../consumer/inbox-store.js'
import { missingBefore, type Place, type Position } from '../../consumer/order.js'
import { TRANSACTION_MAX_ACTIONS } from '../../limits.js'
import { systemClock } from '../../util/clock.js'
import type { AwsClients } from '../aws/clients.js'
import { withOutbox } from '../aws/with-outbox.js'
import { type Consumer, whyUnseen } from '../consumers/consumer.js'
import { namedConsumer } from '../consumers/named-consumer.js'
import { CliError, isDenied } from '../errors.js'
import { confirmed, EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { jsonText, printable } from '../text.js'
import type { SkipOptions } from './command.js'

/** Sets the aggregate's position to just before an event. Its held messages then continue by themselves. */
export function skip(aggregate: Aggregate, options: SkipOptions, terminal: Terminal): Promise<ExitCode> {
  return withOutbox(options, terminal, async (clients, outbox) => {
    const consumer = await namedConsumer(clients, outbox, options.consumer, options)
    return move(clients, consumer, aggregate, options, terminal).catch((error: unknown) => {
      if (isDenied(error))
        throw new CliError(`Nothing was done, because ${whyUnseen(error, options, 'consumer.grantSkip')}`)
      const reasons = error instanceof TransactionCanceledException ? error.CancellationReasons : undefined
      if (reasons?.[0]?.Code === 'ConditionalCheckFailed')
        throw new CliError(
          'Nothing was done, because the aggregate has moved meanwhile. Check it with --dry-run',
        )
      throw error
    })
  })
}

async function move(
  { documents }: AwsClients,
  { name, inbox, hasHold }: Consumer,
  aggregate: Aggregate,
  options: SkipOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  if (inbox === undefined || hasHold !== true)
    throw new CliError(`${name} has no \`hold\`, so it does not wait for missing events`)
  const { to } = options
  const store = new InboxStore(documents, name, inbox)
  const from = await store.position(aggregate)
  const label = `${aggregate.aggregateType}/${aggregate.aggregateId}`
  const missing = skippedEvents(from, to)
  const state =
    from === undefined
      ? `${name} has handled no event of ${label}. If you expected some, check the spelling.`
      : `${name} has handled or skipped ${label} up to ${positionText(from)}.`
  if (missing.length === 0) throw new CliError(`${state} Nothing is missing before ${placeText(to)}`)
  terminal.error(printable(state))

  const isDryRun = options.dryRun === true
  const skipped = missing.join(', ')
  if (!isDryRun) {
    if (!(await confirmed(terminal, `Skip ${skipped} for good`, options))) {
      terminal.error('Nothing was done.')
      return EXIT_CODE.failed
    }
    const put = store.moveTo(positionBefore(to), aggregate, from, systemClock.now())
    const Put = { ...put, TableName: inbox.tableName }
    await documents.send(new TransactWriteCommand({ TransactItems: [{ Put }] }))
  }
  const result = { consumer: name, ...aggregate, from: from ?? null, to, skipped: missing, dryRun: isDryRun }
  const summary = isDryRun
    ? `Would skip ${skipped}, and continue with ${placeText(to)}.`
    : `Skipped ${skipped}. Held events continue at their next check. Redrive any that are dead letters.`
  terminal.out(options.json === true ? jsonText(result) : summary)
  return EXIT_CODE.done
}

/** Describes what lies between the aggregate's position and the event. */
export function skippedEvents(from: Position | undefined, to: Place): string[] {
  if (from === undefined) return to.version + to.index === 0 ? [] : [`everything before ${placeText(to)}`]
  // The size of the event's transaction is unknown, so it does not count as the rest of the current one.
  return missingBefore(from, { ...to, count: Number.POSITIVE_INFINITY }, { kind: 'here' })
}

/** A position that the event follows directly, and that no skipped event can move, whatever the transactions' sizes. */
export function positionBefore({ version, index }: Place): Position {
  return index === 0
    ? { version: version - 1, index: TRANSACTION_MAX_ACTIONS - 1, count: TRANSACTION_MAX_ACTIONS }
    : { version, index: index - 1, count: index + 1 }
}

function positionText({ version, index, count }: Position): string {
  return index === count - 1 ? `version ${version}` : `event ${index} of version ${version}`
}

function placeText({ version, index }: Place): string {
  return index === 0 ? `version ${version}` : `event ${index} of version ${version}`
}
