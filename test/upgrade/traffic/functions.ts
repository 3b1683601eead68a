// The writer and the consumers. It is bundled once with the last release, and once with today's code.

import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import {
  createConsumer,
  defineConsumer,
  defineEvent,
  Outbox,
  PermanentError,
  type Transaction,
} from 'serverless-outbox'
import { define, type Request } from './definitions.js'
import { createPayConsumer } from './pay.js'

const { ROLE, EFFECTS_TABLE: TableName } = process.env
const { changed, due, ledger, mail, totals } = define({ defineEvent, defineConsumer })

interface Received {
  readonly aggregateId: string
  readonly aggregateVersion?: number
  readonly data: Pick<Request, 'failsFrom' | 'failsUntil' | 'rejectedUntil'>
}

/** Builds the write that appends the event's version to a list, so that a second effect shows. */
function effectOf({ aggregateId, aggregateVersion, data }: Received) {
  if (Date.now() < (data.rejectedUntil ?? 0)) throw new PermanentError('Rejected')
  if (Date.now() >= (data.failsFrom ?? 0) && Date.now() < (data.failsUntil ?? 0))
    throw new Error('The provider is down')
  return {
    TableName,
    Key: { pk: ROLE, sk: aggregateId },
    UpdateExpression: 'SET versions = list_append(if_not_exists(versions, :none), :one)',
    ExpressionAttributeValues: { ':none': [], ':one': [aggregateVersion ?? 0] },
  }
}

/** Publishes the event once for each request, and counts it in an item that it reads. Returns the event's ID. */
function write({ aggregateId, aggregateVersion, availableAt, ...data }: Request): Promise<string> {
  return Outbox.fromEnvironment().transact(
    async (tx) => {
      const Key = { pk: 'COUNT', sk: 'COUNT' }
      const count = await tx.get<{ events: number }>({ Key })
      tx.put({ Item: { ...Key, events: (count?.events ?? 0) + 1 } })
      const event =
        availableAt === undefined
          ? changed.create({ aggregateId, aggregateVersion, data })
          : due.create({ aggregateId, availableAt: new Date(availableAt), data })
      tx.publish(event)
      return event.eventId
    },
    { idempotency: { key: `${aggregateId}:${aggregateVersion ?? 0}`, input: data } },
  )
}

function chooseHandler(): unknown {
  const note = (event: Received, tx: Transaction) => tx.update(effectOf(event))
  if (ROLE === 'Ledger') return createConsumer(ledger, { Changed: note })
  if (ROLE === 'Totals') return createConsumer(totals, { Changed: note, Due: note })
  if (ROLE === 'Pay') return createPayConsumer()
  if (ROLE !== 'Mail') return write
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient())
  const send = async (event: Received) => {
    await documents.send(new UpdateCommand(effectOf(event)))
  }
  return createConsumer(mail, { Changed: send, Due: send })
}

export const handler = chooseHandler()
