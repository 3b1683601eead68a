import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

const key = z.object({ pk: z.string(), sk: z.string() })

export const mailingPageRequested = defineEvent('MailingPageRequested', {
  version: 1,
  aggregateType: 'List',
  schema: z.object({ issueId: z.string(), after: key.optional() }),
})
export const newsletterRequested = defineEvent('NewsletterRequested', {
  version: 1,
  aggregateType: 'Member',
  schema: z.object({ issueId: z.string(), key }),
})

export const mailing = defineConsumer('Mailing', { events: [mailingPageRequested], effects: 'transaction' })
export const newsletter = defineConsumer('Newsletter', { events: [newsletterRequested], effects: 'outside' })

export const folderPageRequested = defineEvent('FolderPageRequested', {
  version: 1,
  aggregateType: 'Folder',
  schema: z.object({ after: key.optional() }),
})
const ofNote = { version: 1, aggregateType: 'Note', schema: z.object({ key }) }
export const noteCheckRequested = defineEvent('NoteCheckRequested', ofNote)
export const noteTimerFired = defineEvent('NoteTimerFired', ofNote)

export const expiry = defineConsumer('Expiry', {
  events: [folderPageRequested, noteCheckRequested, noteTimerFired],
  effects: 'transaction',
})
