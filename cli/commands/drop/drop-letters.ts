import { PutCommand } from '@aws-sdk/lib-dynamodb'
import type { Operation, Printer } from '../operation.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { matching, unseenMatches } from '../shared/consumers/choose-letters.js'
import type { DeadLetters, Survey } from '../shared/consumers/dead-letters.js'
import type { Letter } from '../shared/consumers/letter.js'
import { Removal } from '../shared/consumers/remove-letters.js'
import {
  type ChosenLetters,
  lettersPrinter,
  type Plan,
  type RemovedLetters,
} from '../shared/consumers/report.js'
import { removeInRounds } from '../shared/consumers/rounds.js'
import { putDropRecord } from '../shared/events/drop-records.js'
import { explainLetters } from '../shared/selection/explain-letters.js'
import { type NeededSkip, neededSkips, skipLines } from './needed-skips.js'
import type { DropOptions } from './options.js'

interface DroppedLetters extends RemovedLetters {
  readonly skips?: readonly NeededSkip[]
}

/** Discards a consumer's dead letters, each after its record is written. It leaves those that died after it looked. */
export function dropLetters(
  source: DeadLetters,
  outbox: OutboxResources,
  ids: readonly string[],
  options: DropOptions,
): Operation<ChosenLetters, DroppedLetters> {
  const { clients, consumer, clock } = source
  const search = { ids, filters: options, withNeighbours: consumer.hasHold }
  const select = (letters: readonly Letter[]): Letter[] => matching(letters, ids, options)
  const planOf = (seen: Survey, chosen: readonly Letter[]): Plan => ({
    chosen,
    skipped: [],
    gaps: seen.gaps,
    unseen: unseenMatches(seen, ids),
  })
  const record = async ({ shown }: Letter, droppedBy: string): Promise<void> => {
    const { messageId, eventId, type: eventType, aggregateType, aggregateId, reason } = shown
    const event = { messageId, eventId, eventType, aggregateType, aggregateId, reason }
    const droppedAt = new Date(clock.now()).toISOString()
    await clients.documents.send(
      new PutCommand(putDropRecord(outbox, { droppedAt, droppedBy, consumer: consumer.name, ...event })),
    )
  }
  return {
    select: async () => {
      const lookedAt = clock.now()
      const survey = await source.survey(search)
      return { consumer: consumer.name, ids, survey, plan: planOf(survey, select(survey.letters)), lookedAt }
    },
    explain: ({ survey }) => explainLetters(consumer.name, survey, ids, options),
    apply: async ({ survey, plan, lookedAt }, { isInterrupted, progress }) => {
      if (plan.chosen.length === 0) return { plan }
      const droppedBy = await clients.caller()
      const removal = new Removal(source, {
        first: (letter) => record(letter, droppedBy),
        keepsOrder: false,
        isInterrupted,
        onRemoved: (count) => progress(() => `${count} dropped`),
      })
      const isNew = ({ sentAt }: Letter): boolean => Date.parse(sentAt) > lookedAt
      const rounds = { survey, plan, search, select, planOf, isNew, whyNew: 'it died during this run' }
      const last = await removeInRounds(source, removal, rounds, options)
      const stillDead = survey.letters.filter(({ shown }) => !removal.removed.has(shown.messageId))
      return {
        plan: last,
        removal,
        skips: await neededSkips(source, [...removal.removed.values()], stillDead),
      }
    },
  }
}

export function droppedPrinter(options: DropOptions): Printer<ChosenLetters, DroppedLetters> {
  const printer = lettersPrinter('dropped', options)
  return {
    ...printer,
    result: ({ skips = [], ...removed }, chosen) => {
      const { json, hints = [], ...report } = printer.result(removed, chosen)
      return { ...report, json: { ...json, skips }, hints: [...hints, ...skipLines(skips)] }
    },
  }
}
