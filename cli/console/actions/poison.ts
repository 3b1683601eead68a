import { PutCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { uuidv7, V7Generator } from 'uuidv7'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { metadataIn, standardDetail } from '../../../lib/event/detail.js'
import { ATTRIBUTE, OWNER } from '../../../lib/store/layout.js'
import { keyAttributes, newFence, type RowKey, rowKey, shardKey, shardOf } from '../../../lib/store/row.js'
import { isPlainObject, parseJson } from '../../../lib/util/json.js'
import { dropOldest } from '../../../local/cloud/core/bounded-log.js'
import type { AwsClients } from '../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../commands/shared/aws/find-outbox.js'
import { readItem } from '../../commands/shared/rows/read-rows.js'

/** The key of a poisoned event's row, and its correct content. */
interface PoisonedEvent {
  readonly key: RowKey
  readonly intended: string
}

/** Only the newest poisoned events can be repaired. */
const MAX_POISONED = 100

interface Detail {
  readonly metadata: Readonly<Record<string, unknown>>
  readonly data: unknown
}

interface Model {
  readonly source: string
  readonly type: string
  readonly aggregateType: string
  readonly detail: Detail
}

/** The event to copy if the app has published nothing yet. No rule is written for its type. */
const SAMPLE: Omit<Model, 'source'> = {
  type: 'Sample',
  aggregateType: 'Sample',
  detail: { metadata: { eventId: '', schemaVersion: 1 }, data: {} },
}

/**
 * Creates and repairs events that cannot be sent. It imitates someone who duplicates a row in the DynamoDB console and
 * forgets the last brace of its detail.
 */
export class Poison {
  readonly #clients: AwsClients
  readonly #now: () => number
  readonly #poisoned = new Map<string, PoisonedEvent>()

  constructor(clients: AwsClients, now: () => number) {
    this.#clients = clients
    this.#now = now
  }

  /**
   * @param model a published event to copy. The copy gets a new aggregate ID.
   * @throws the SDK's error
   */
  async send(outbox: OutboxResources, model: RowKey | undefined): Promise<string> {
    const { source, type, aggregateType, detail } = await this.#read(outbox, model)
    const now = this.#now()
    // Replay and the backlog's age read the time in the ID, so it must be the local cloud's time.
    const eventId = new V7Generator().generateOrResetWithTs(Math.floor(now)).toString()
    const identity = { aggregateType, aggregateId: uuidv7(), eventId }
    const occurredAt = new Date(now).toISOString()
    // A context signature is only valid for its original event.
    const { context: _, contextSignature: __, aggregateVersion, ...metadata } = detail.metadata
    const intended = JSON.stringify({
      metadata: {
        ...metadata,
        ...identity,
        eventType: type,
        ...(aggregateVersion === undefined ? {} : { aggregateVersion: 1 }),
        eventIndex: 0,
        eventCount: 1,
        occurredAt,
        correlationId: identity.eventId,
      },
      data: detail.data,
    })
    const key = rowKey(identity, outbox.keys)
    const shard = shardOf(identity.aggregateType, identity.aggregateId)
    await this.#clients.documents.send(
      new PutCommand({
        TableName: outbox.tableName,
        Item: {
          ...keyAttributes(key, outbox.keys),
          [ATTRIBUTE.source]: source,
          [ATTRIBUTE.type]: type,
          [ATTRIBUTE.detail]: intended.slice(0, -1),
          [ATTRIBUTE.time]: occurredAt,
          [ATTRIBUTE.status]: 'PENDING',
          [ATTRIBUTE.shard]: shardKey(OWNER.relay, await this.#clients.region(), shard),
          [ATTRIBUTE.due]: newFence(now),
        },
      }),
    )
    this.#poisoned.set(identity.eventId, { key, intended })
    dropOldest(this.#poisoned, MAX_POISONED)
    return `${type} was entered by hand, without its last brace. It cannot be sent like this. Open it under Outbox dead letters, put the brace back, then redrive it.`
  }

  isRepairable(eventId: string): boolean {
    return this.#poisoned.has(eventId)
  }

  /** Restores the missing brace. Returns undefined if this console did not poison the event. @throws the SDK's error */
  async repair(outbox: OutboxResources, eventId: string): Promise<string | undefined> {
    const spoilt = this.#poisoned.get(eventId)
    if (spoilt === undefined) return undefined
    await this.#clients.documents.send(
      new UpdateCommand({
        TableName: outbox.tableName,
        Key: keyAttributes(spoilt.key, outbox.keys),
        UpdateExpression: 'SET #detail = :detail',
        ConditionExpression: 'attribute_exists(#detail)',
        ExpressionAttributeNames: { '#detail': ATTRIBUTE.detail },
        ExpressionAttributeValues: { ':detail': spoilt.intended },
      }),
    )
    this.#poisoned.delete(eventId)
    return 'The brace is back in the row. Now redrive the event.'
  }

  async #read(outbox: OutboxResources, model: RowKey | undefined): Promise<Model> {
    const item = model === undefined ? undefined : await readItem(this.#clients, outbox, model)
    const detail = detailOf(item?.[ATTRIBUTE.detail])
    if (item === undefined || detail === undefined)
      return { ...SAMPLE, source: String(outbox.environment[ENVIRONMENT.source]) }
    return {
      source: String(item[ATTRIBUTE.source]),
      type: String(item[ATTRIBUTE.type]),
      aggregateType: String(detail.metadata['aggregateType']),
      detail,
    }
  }
}

/** Undefined if the detail is missing or was edited into something else. */
function detailOf(text: unknown): Detail | undefined {
  const detail = standardDetail(parseJson(String(text)))
  return isPlainObject(detail) && 'eventId' in metadataIn(detail)
    ? { metadata: metadataIn(detail), data: detail['data'] }
    : undefined
}
