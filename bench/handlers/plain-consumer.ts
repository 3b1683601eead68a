import type { SQSBatchResponse, SQSEvent } from 'aws-lambda'
import * as z from 'zod'

const schema = z.object({ customerId: z.string(), totalCents: z.int(), note: z.string() })

/** A hand-written consumer. It validates the data, and reports failures per message. */
export const handler = async ({ Records }: SQSEvent): Promise<SQSBatchResponse> => ({
  batchItemFailures: Records.filter(
    ({ body }) => !schema.safeParse(JSON.parse(body).detail.data).success,
  ).map(({ messageId }) => ({ itemIdentifier: messageId })),
})
