import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { CliError } from '../errors.js'
import { interruptible } from '../interrupt.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import {
  behindNewer,
  matching,
  mayBeForgotten,
  overtaking,
  unseenMatches,
} from '../shared/consumers/choose-letters.js'
import type { DeadLetters, Survey } from '../shared/consumers/dead-letters.js'
import { type Letter, letterId } from '../shared/consumers/letter.js'
import { Removal } from '../shared/consumers/remove-letters.js'
import { andUnseen, type Plan, printPlan, report, type Skipped } from '../shared/consumers/report.js'
import { removeInRounds } from '../shared/consumers/rounds.js'
import { confirmed, EXIT_CODE, type ExitCode, progress, type Terminal } from '../terminal.js'
import { ageText, plural } from '../text.js'
import type { RedriveOptions } from './command.js'
import { ofEarlierLives } from './earlier-lives.js'

/**
 * Shows the selected dead letters, asks for confirmation, and sends them to the consumer's queue.
 *
 * @throws CliError, the SDK's error
 */
export async function redriveLetters(
  source: DeadLetters,
  outbox: OutboxResources,
  ids: readonly string[],
  options: RedriveOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  const { consumer, clock } = source
  const reporting = { consumer: consumer.name, verb: 'redriven', ids, options, terminal } as const
  const survey = await source.survey()
  const found = matching(survey.letters, ids, options)
  const includesOld = options.includeOld ?? (await confirmedOld(source, found, options, terminal))
  const planFor = async (seen: Survey, letters: readonly Letter[]): Promise<Plan> => {
    const stale = await ofEarlierLives(source, outbox, seen.letters, letters, options)
    const isStale = new Set(stale.map(({ letter }) => letter))
    const rest = planOf(
      source,
      seen,
      letters.filter((letter) => !isStale.has(letter)),
      includesOld,
    )
    return { ...rest, skipped: [...stale, ...rest.skipped], unseen: unseenMatches(seen, ids) }
  }
  const plan = await planFor(survey, found)
  if (options.dryRun === true || plan.chosen.length === 0) return report(reporting, plan, clock.now())

  printPlan(plan, terminal, clock.now())
  const question = `Redrive ${plural(plan.chosen.length, 'dead letter')} of ${consumer.name}${andUnseen(plan)}`
  if (!(await confirmed(terminal, question, options))) {
    terminal.error('Nothing was done.')
    return EXIT_CODE.failed
  }
  const showProgress = progress(terminal, clock)
  const sent = new Set<string>()
  return interruptible(async (isInterrupted) => {
    const removal = new Removal(source, {
      first: async (letter, body) => {
        await send(source, letter, body)
        sent.add(letter.bodyHash)
      },
      keepsOrder: consumer.isFifo,
      rate: options.rate,
      isInterrupted,
      onRemoved: (count) => showProgress(() => `${count} redriven`),
    })
    const last = await removeInRounds(
      source,
      removal,
      {
        survey,
        plan,
        select: (letters) => matching(letters, ids, options),
        planOf: planFor,
        isNew: ({ bodyHash }) => sent.has(bodyHash),
        whyNew: 'it died during this run, or repeats a message that was just sent',
      },
      options,
    )
    const outOfOrder = consumer.isFifo ? behindNewer([...removal.removed.values()]) : undefined
    return report({ ...reporting, outOfOrder }, last, clock.now(), removal)
  })
}

/** `--yes` does not answer this question, because a script should not repeat an effect by default. */
async function confirmedOld(
  { consumer, clock }: DeadLetters,
  letters: readonly Letter[],
  { yes, dryRun }: RedriveOptions,
  terminal: Terminal,
): Promise<boolean> {
  const old = letters.filter((letter) => mayBeForgotten(letter, consumer, clock.now())).length
  if (old === 0 || yes === true || dryRun === true || terminal.ask === undefined) return false
  terminal.error(
    `The inbox of ${consumer.name} forgets an event after ${ageText(consumer.inbox?.ttlSeconds ?? 0)}. ` +
      'If it has handled another copy of an older event, that event would take effect again.',
  )
  return confirmed(terminal, `Include ${plural(old, 'older event')}`, {})
}

/** @throws CliError when the order of a FIFO group cannot be known */
function planOf(
  { consumer, clock }: DeadLetters,
  { letters, gaps, bucketGap }: Survey,
  found: readonly Letter[],
  includesOld: boolean,
): Omit<Plan, 'unseen'> {
  if (consumer.isFifo && bucketGap !== undefined)
    throw new CliError(
      `The bucket may have earlier dead letters of a FIFO group, and the command ${bucketGap}`,
    )
  const isOld = (letter: Letter): boolean => !includesOld && mayBeForgotten(letter, consumer, clock.now())
  const allowed = found.filter((letter) => !isOld(letter))
  const blocked = consumer.isFifo ? overtaking(letters, allowed) : new Map<Letter, Letter>()
  const skipped: Skipped[] = [
    ...found
      .filter(isOld)
      .map((letter) => ({ letter, why: 'the inbox may have forgotten it: use --include-old' })),
    ...[...blocked].map(([letter, { shown }]) => ({
      letter,
      why: `it comes after ${letterId(shown)} in its FIFO group: redrive or drop that one first`,
    })),
  ]
  return { chosen: allowed.filter((letter) => !blocked.has(letter)), skipped, gaps }
}

/** Sends no attributes, so that a later death does not show this one's reason. */
async function send(
  { clients, consumer }: DeadLetters,
  { shown, groupId }: Letter,
  body: string,
): Promise<void> {
  await clients.sqs.send(
    new SendMessageCommand({
      QueueUrl: consumer.queueUrl,
      MessageBody: body,
      MessageGroupId: groupId,
      // By default the queue deduplicates by content, and would drop a body that it saw in the last five minutes.
      MessageDeduplicationId: consumer.isFifo ? `redrive-${shown.messageId}` : undefined,
    }),
  )
}
