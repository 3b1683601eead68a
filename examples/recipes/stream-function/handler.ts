import type { DynamoDBRecord, DynamoDBStreamEvent } from 'aws-lambda'
import { Outbox } from 'serverless-outbox'
import { eventsOf } from './events.js'
import { publishRecords } from './publish-records.js'

const outbox = Outbox.fromEnvironment({ lazy: true }) // so that a test can import this file

/** An event source passes `Records`, and a Pipe passes a plain array. */
export async function handler(input: DynamoDBStreamEvent | DynamoDBRecord[]): Promise<void> {
  const records = Array.isArray(input) ? input : input.Records
  await publishRecords(records, { outbox, eventsOf })
  // Do the function's other work here, such as feeding an index, for all of `records`.
}
