import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

const objectCreated = defineEvent('Object Created', {
  source: 'aws.s3',
  version: 1,
  aggregateType: 'Upload',
  aggregateIdPath: 'object.key',
  schema: z.object({
    bucket: z.object({ name: z.string() }),
    object: z.object({ key: z.string() }),
  }),
})
export const thumbnails = defineConsumer('Thumbnails', { events: [objectCreated], effects: 'outside' })
