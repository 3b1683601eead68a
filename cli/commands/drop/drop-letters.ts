import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { interruptible } from '../interrupt.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { matching, unseenMatches } from '../shared/consumers/choose-letters.js'
import type { DeadLetters, Survey } from '../shared/consumers/dead-letters.js'
import type { Letter } from '../shared/consumers/letter.js'
import { Removal } from '../shared/consumers/remove-letters.js'
import { andUnseen, type Plan, printPlan, report } from '../shared/consumers/report.js'
import { removeInRounds } from '../shared/consumers/rounds.js'
import { putDropRecord } from '../shared/events/drop-records.js'
import { confirmed, EXIT_CODE, type ExitCode, progress, type Terminal } from '../terminal.js'
import { plural } from '../text.js'
import type { DropOptions } from './command.js'

/**
 * Discards a consumer's dead letters, each after its record is written. It leaves those that died after it looked.
 *
 * @throws CliError, the SDK's error
 */
export async function dropLetters(
  source: DeadLetters,
  outbox: OutboxResources,
  ids: readonly string[],
  options: DropOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  const { clients, consumer, clock } = source
  const reporting = { consumer: consumer.name, verb: 'dropped', ids, options, terminal } as const
  const select = (letters: readonly Letter[]): Letter[] => matching(letters, ids, options)
  const planOf = (seen: Survey, chosen: readonly Letter[]): Plan => ({
    chosen,
    skipped: [],
    gaps: seen.gaps,
    unseen: unseenMatches(seen, ids),
  })
  const lookedAt = clock.now()
  const survey = await source.survey()
  const plan = planOf(survey, select(survey.letters))
  if (options.dryRun === true || plan.chosen.length === 0) return report(reporting, plan, clock.now())

  printPlan(plan, terminal, clock.now())
  const question = `Drop ${plural(plan.chosen.length, 'dead letter')} of ${consumer.name} for good${andUnseen(plan)}`
  if (!(await confirmed(terminal, question, options))) {
    terminal.error('Nothing was done.')
    return EXIT_CODE.failed
  }
  const droppedBy = await clients.caller()
  const record = async ({ shown }: Letter): Promise<void> => {
    const { messageId, eventId, type: eventType, aggregateType, aggregateId, reason } = shown
    const event = { messageId, eventId, eventType, aggregateType, aggregateId, reason }
    const droppedAt = new Date(clock.now()).toISOString()
    await clients.documents.send(
      new PutCommand(putDropRecord(outbox, { droppedAt, droppedBy, consumer: consumer.name, ...event })),
    )
  }
  const showProgress = progress(terminal, clock)
  return interruptible(async (isInterrupted) => {
    const removal = new Removal(source, {
      first: record,
      keepsOrder: false,
      isInterrupted,
      onRemoved: (count) => showProgress(() => `${count} dropped`),
    })
    const isNew = ({ sentAt }: Letter): boolean => Date.parse(sentAt) > lookedAt
    const rounds = { survey, plan, select, planOf, isNew, whyNew: 'it died during this run' }
    return report(reporting, await removeInRounds(source, removal, rounds, options), clock.now(), removal)
  })
}
