import { createConsumer, Outbox } from 'serverless-outbox'
import { mailing, mailingPageRequested, newsletterRequested } from './definitions.js'
import { readPage } from './table.js'

export const handler = createConsumer(
  mailing,
  {
    MailingPageRequested: async ({ aggregateId, data: { issueId, after } }, tx) => {
      const { keys, next } = await readPage(`LIST#${aggregateId}`, 'MEMBER#', after)
      for (const key of keys)
        tx.publish(newsletterRequested.create({ aggregateId: key.sk, data: { issueId, key } }))
      if (next) tx.publish(mailingPageRequested.create({ aggregateId, data: { issueId, after: next } }))
    },
  },
  { outbox: Outbox.fromEnvironment(), onReplay: 'ignore' },
)
