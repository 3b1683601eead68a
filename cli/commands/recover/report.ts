import type { Printer } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import { contentsText, leftoverText } from '../shared/leftovers/describe.js'
import { withRestoreWarning } from '../shared/leftovers/leftover.js'
import { plural, printable } from '../text.js'
import type { Recovered, RecoverPlan } from './recover.js'
import type { LeftoverPlan, LeftoverResult } from './recover-leftover.js'

export const RECOVER_PRINTER: Printer<RecoverPlan, Recovered> = {
  intro: ({ name, records }) => [`${name} has about ${plural(records, 'record')} of undelivered events`],
  dryRun: ({ name, records }) => ({
    json: { consumer: name, dryRun: true, records },
    lines: ['Dry run: nothing was changed'],
  }),
  preview: ({ name }) => ({ question: `Send their events to ${name}` }),
  result: (recovered, { name, records }) => {
    const { sent, deleted, kept, failures, complete } = recovered
    return {
      json: { consumer: name, ...recovered },
      lines: [
        ...failures.map(({ eventId, reason }) => printable(`failed  ${eventId ?? '-'}  ${reason}`)),
        `${plural(sent, 'event')} sent, ${plural(deleted, 'record')} deleted, ${kept} kept`,
      ],
      hints:
        complete && records + deleted === 0
          ? [`Nothing was found: the undelivered queue of ${name} is empty.`]
          : [],
      warnings: complete
        ? []
        : [
            'Not everything was recovered. The rest is still in the undelivered queue: see docs/changing.md#undelivered-events',
          ],
      isFailed: !complete,
    }
  },
}

export const LEFTOVER_PRINTER: Printer<LeftoverPlan, LeftoverResult> = {
  intro: ({ leftover, contents }) => [
    withRestoreWarning(`Found ${contentsText(leftover, contents)} of ${leftoverText(leftover)}`, leftover),
  ],
  dryRun: (plan) => ({
    json: { ...subjectOf(plan), dryRun: true, count: plan.contents.count },
    lines: ['Dry run: nothing was changed'],
  }),
  preview: ({ leftover, consumer }) => {
    if (consumer === undefined) return { question: "Let the outbox deliver them to today's consumers" }
    if (leftover.kind !== 'inbox') return { question: `Move them to the queue of ${consumer.name}` }
    return {
      lines: [`This scans the table. ${consumer.name} will then skip every event that those records name.`],
      question: `Copy them to the inbox of ${consumer.name}`,
    }
  },
  result: (result, plan) => {
    const { moved, left, reasons, complete } = result
    const done =
      plan.leftover.kind === 'inbox'
        ? `${plural(moved, 'record')} copied`
        : `${plural(moved, 'event')} recovered`
    return {
      json: { ...subjectOf(plan), ...result },
      lines: [
        ...reasons.map(({ why, count }) => printable(`left  ${count}  ${why}`)),
        `${done}, ${left} left`,
      ],
      hints: complete ? [`Run ${inlineCommand('doctor')} to see whether anything else was left behind.`] : [],
      warnings: complete ? [] : ['Not everything was recovered. The rest is still where it was.'],
      isFailed: !complete,
    }
  },
}

function subjectOf({ leftover: { name, kind }, consumer }: LeftoverPlan): object {
  return { consumer: consumer?.name ?? null, from: name, kind }
}
