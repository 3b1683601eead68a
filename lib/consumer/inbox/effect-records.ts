import {
  type AttributeValue,
  type ConditionalCheckFailedException,
  DeleteItemCommand,
  type DynamoDBClient,
  GetItemCommand,
  PutItemCommand,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb'
import { marshall, unmarshall } from '@aws-sdk/util-dynamodb'
import { isConditionFailure } from '../../errors.js'
import { effectKey, INBOX_ATTRIBUTE, type InboxTable } from './inbox-store.js'

/** The progress of one event's outside effect. The field names are Powertools'. */
export interface EffectRecord {
  readonly status: 'INPROGRESS' | 'COMPLETED'
  /** When the record expires, in seconds since the epoch. */
  readonly expiryTimestamp?: number
  /** When the invocation that began the effect times out. Milliseconds since the epoch. */
  readonly inProgressExpiryTimestamp?: number
}

type Deadlines = Omit<EffectRecord, 'status'>
type Item = Record<string, AttributeValue>

const STATUS: string = INBOX_ATTRIBUTE.effectStatus
const IN_PROGRESS_UNTIL: string = INBOX_ATTRIBUTE.inProgressUntil
/** Identifies the delivery that holds the record. It is removed when the effect is complete. */
const TOKEN = 'obInProgressToken'

/** Reads and writes the inbox records of a consumer with `effects: 'outside'`. */
export class EffectRecords {
  readonly ttlSeconds: number
  readonly #client: DynamoDBClient
  readonly #consumer: string
  readonly #table: InboxTable

  constructor(client: DynamoDBClient, consumer: string, table: InboxTable) {
    this.ttlSeconds = table.ttlSeconds
    this.#client = client
    this.#consumer = consumer
    this.#table = table
  }

  /**
   * Marks the effect as in progress. This succeeds if the event has no record, if its record has expired, or if the
   * invocation that began the effect has timed out.
   *
   * @param token unique to this delivery. If a response is lost, it stops the SDK's retry from failing on our own record.
   */
  async begin(
    eventId: string,
    token: string,
    { expiryTimestamp, inProgressExpiryTimestamp }: Deadlines,
  ): Promise<{ readonly isBegun: boolean; readonly existing?: EffectRecord }> {
    const { keys, ttlAttribute } = this.#table
    const { TableName, Key } = this.#locateRecord(eventId)
    const attributes = {
      [STATUS]: 'INPROGRESS',
      [ttlAttribute]: expiryTimestamp,
      [IN_PROGRESS_UNTIL]: inProgressExpiryTimestamp,
      [TOKEN]: token,
    }
    const now = Date.now()
    try {
      await this.#client.send(
        new PutItemCommand({
          TableName,
          Item: { ...Key, ...marshall(attributes, { removeUndefinedValues: true }) },
          ConditionExpression:
            'attribute_not_exists(#pk) OR #ttl < :seconds OR (#status = :begun AND (#until < :milliseconds OR #token = :token))',
          ExpressionAttributeNames: {
            '#pk': keys.partitionKey,
            '#ttl': ttlAttribute,
            '#status': STATUS,
            '#until': IN_PROGRESS_UNTIL,
            '#token': TOKEN,
          },
          ExpressionAttributeValues: marshall({
            ':seconds': now / 1_000,
            ':milliseconds': now,
            ':begun': 'INPROGRESS',
            ':token': token,
          }),
          ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
        }),
      )
      return { isBegun: true }
    } catch (error) {
      if (!isConditionFailure(error)) throw error
      return { isBegun: false, existing: this.#parseRecord((error as ConditionalCheckFailedException).Item) }
    }
  }

  async complete(eventId: string, { expiryTimestamp }: Deadlines): Promise<void> {
    await this.#client.send(
      new UpdateItemCommand({
        ...this.#locateRecord(eventId),
        UpdateExpression: 'SET #status = :completed, #ttl = :ttl REMOVE #token',
        ExpressionAttributeNames: { '#status': STATUS, '#ttl': this.#table.ttlAttribute, '#token': TOKEN },
        ExpressionAttributeValues: marshall({ ':completed': 'COMPLETED', ':ttl': expiryTimestamp }),
      }),
    )
  }

  /**
   * Deletes the record of a failed effect, so that the next delivery can try again. If this request arrives late, the
   * token stops it from deleting that delivery's record.
   */
  async deleteInProgress(eventId: string, token: string): Promise<void> {
    try {
      await this.#client.send(
        new DeleteItemCommand({
          ...this.#locateRecord(eventId),
          ConditionExpression: '#token = :token',
          ExpressionAttributeNames: { '#token': TOKEN },
          ExpressionAttributeValues: marshall({ ':token': token }),
        }),
      )
    } catch (error) {
      if (!isConditionFailure(error)) throw error
    }
  }

  async read(eventId: string): Promise<EffectRecord | undefined> {
    const { Item } = await this.#client.send(
      new GetItemCommand({ ...this.#locateRecord(eventId), ConsistentRead: true }),
    )
    return this.#parseRecord(Item)
  }

  #locateRecord(eventId: string): { TableName: string; Key: Item } {
    const { tableName, keys } = this.#table
    return { TableName: tableName, Key: marshall(effectKey(this.#consumer, eventId, keys)) }
  }

  #parseRecord(item: Item | undefined): EffectRecord | undefined {
    if (item === undefined) return undefined
    const values = unmarshall(item)
    return {
      status: values[STATUS],
      expiryTimestamp: values[this.#table.ttlAttribute],
      inProgressExpiryTimestamp: values[IN_PROGRESS_UNTIL],
    }
  }
}
