import type { Printer } from '../operation.js'
import { plural, printable } from '../text.js'
import type { Recovered, RecoverPlan } from './recover.js'

export const RECOVER_PRINTER: Printer<RecoverPlan, Recovered> = {
  intro: ({ name, records }) => [`${name} has about ${plural(records, 'record')} of undelivered events`],
  dryRun: ({ name, records }) => ({
    json: { consumer: name, dryRun: true, records },
    lines: ['Dry run: nothing was changed'],
  }),
  preview: ({ name }) => ({ question: `Send their events to ${name}` }),
  result: (recovered, { name }) => {
    const { sent, deleted, kept, failures, complete } = recovered
    return {
      json: { consumer: name, ...recovered },
      lines: [
        ...failures.map(({ eventId, reason }) => printable(`failed  ${eventId ?? '-'}  ${reason}`)),
        `${plural(sent, 'event')} sent, ${plural(deleted, 'record')} deleted, ${kept} kept`,
      ],
      warnings: complete ? [] : ['Not everything was recovered. Run the command again for the rest.'],
      isFailed: !complete,
    }
  },
}
