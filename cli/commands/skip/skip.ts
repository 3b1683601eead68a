import { TransactionCanceledException } from '@aws-sdk/client-dynamodb'
import { TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { type Aggregate, InboxStore } from '../../../lib/consumer/inbox-store.js'
import { systemClock } from '../../../lib/util/clock.js'
import { CliError, isDenied } from '../errors.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { withOutbox } from '../shared/aws/with-outbox.js'
import { type Consumer, whyUnseen } from '../shared/consumers/consumer.js'
import { namedConsumer } from '../shared/consumers/named-consumer.js'
import { printGaps } from '../shared/consumers/report.js'
import { putSkipRecord } from '../shared/events/drop-records.js'
import { positionText, versionText } from '../shared/events/places.js'
import { confirmed, EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { jsonText, printable } from '../text.js'
import type { SkipOptions } from './command.js'
import { knownEvents } from './known-events.js'
import { checkDirection, fact, type Plan, planBack, planForward, positionBefore } from './plan.js'

/** Sets the aggregate's position to just before an event. Its held messages then continue by themselves. */
export function skip(aggregate: Aggregate, options: SkipOptions, terminal: Terminal): Promise<ExitCode> {
  return withOutbox(options, terminal, async (clients, outbox) => {
    const consumer = await namedConsumer(clients, outbox, options.consumer, options)
    return move(clients, outbox, consumer, aggregate, options, terminal).catch((error: unknown) => {
      if (isDenied(error))
        throw new CliError(
          `Nothing was done, because ${whyUnseen(error, options, 'consumer.grantSkip')}, and both \`grantOperate(role)\``,
        )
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
  clients: AwsClients,
  outbox: OutboxResources,
  consumer: Consumer,
  aggregate: Aggregate,
  options: SkipOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  const { name, inbox, hasHold } = consumer
  if (inbox === undefined || hasHold !== true)
    throw new CliError(`${name} has no \`hold\`, so it does not wait for missing events`)
  const { to, force } = options
  const [isBack, isDryRun] = [options.back === true, options.dryRun === true]
  const store = new InboxStore(clients.documents, name, inbox)
  const from = await store.position(aggregate)
  const label = `${aggregate.aggregateType}/${aggregate.aggregateId}`
  const state =
    from === undefined ? `no event of ${label}` : `or skipped ${label} up to ${positionText(from)}`
  terminal.error(printable(`${name} has handled ${state}.`))
  checkDirection(from, to, isBack)
  const check = async (): Promise<Plan> => {
    const look = { consumer: { ...consumer, inbox }, aggregate, from }
    const { known, gaps } = await knownEvents(clients, outbox, look, options)
    printGaps(gaps, terminal)
    return isBack && from !== undefined
      ? planBack({ from, to, known, force })
      : planForward({ from, to, known, force })
  }
  const plan = await check()
  for (const event of plan.passed) {
    const outlook = event.state === 'dropped' ? '' : '. If it reaches the handler later, it is `old`'
    terminal.error(printable(`Version ${fact(event)}${outlook}: ${event.eventId}`))
  }

  const target = `version ${versionText(to)}`
  const skipped = plan.skipped.join(', ')
  if (!isDryRun) {
    if (!(await confirmed(terminal, isBack ? `Move back to ${target}` : `Skip ${skipped}`, options))) {
      terminal.error('Nothing was done.')
      return EXIT_CODE.failed
    }
    // Events can arrive while the user thinks, and a held or an `old` one does not move the position.
    if (options.yes !== true) await check()
    const now = systemClock.now()
    const by = { skippedAt: new Date(now).toISOString(), skippedBy: await clients.caller() }
    const { aggregateType, aggregateId } = aggregate
    const record = { ...by, consumer: name, aggregateType, aggregateId, from: from ?? null, to, isBack }
    const position = { ...store.moveTo(positionBefore(to), aggregate, from, now), TableName: inbox.tableName }
    await clients.documents.send(
      new TransactWriteCommand({
        TransactItems: [{ Put: position }, { Put: putSkipRecord(outbox, record) }],
      }),
    )
  }
  const passed = plan.passed.map(({ eventId, position: { version, index }, note }) => ({
    eventId,
    version,
    index,
    note,
  }))
  const result = {
    consumer: name,
    ...aggregate,
    from: from ?? null,
    to,
    isBack,
    skipped: plan.skipped,
    passed,
  }
  const [would, done] = isBack
    ? ['Would move back', `Moved back. ${name} continues with ${target}.`]
    : [
        `Would skip ${skipped}`,
        `Skipped ${skipped}. Held events continue at their next check. Redrive any that are dead letters.`,
      ]
  const summary = isDryRun ? `${would}, and continue with ${target}.` : done
  terminal.out(options.json === true ? jsonText({ ...result, dryRun: isDryRun }) : printable(summary))
  return EXIT_CODE.done
}
