import type { DynamoDBRecord, DynamoDBStreamEvent } from 'aws-lambda'
import { Outbox } from 'serverless-outbox'
import { eventsOf } from './events.js'
import { publishRecords } from './publish-records.js'

const outbox = Outbox.fromEnvironment()

/** An event source passes `Records`, and a Pipe passes a plain array. */
export const handler = (input: DynamoDBStreamEvent | DynamoDBRecord[]): Promise<void> =>
  publishRecords(Array.isArray(input) ? input : input.Records, { outbox, eventsOf })
