// A consumer's dead letter as an object in S3. docs/reference/data-model.md describes the format.
import { createHash } from 'node:crypto'
import type { Message } from '@aws-sdk/client-sqs'
import { KEPT_PREFIX } from '../store/layout.js'
import { isUuid } from '../util/guards.js'
import { isPlainObject, parseJson } from '../util/json.js'
import { eventIn } from './letter-event.js'

/** A message attribute, as SQS names its parts. */
interface KeptAttribute {
  readonly DataType: string
  readonly StringValue?: string
  /** Base64. */
  readonly BinaryValue?: string
}

/** Everything about a message that is needed to list it and to send it again. */
export interface KeptLetter {
  /** The ID that it had in the dead-letter queue. After an interrupted move, it is in both places under this ID. */
  readonly messageId: string
  /**
   * SQS's `SentTimestamp` in ISO 8601, UTC: when the consumer made the dead letter. If SQS made it, this is when the
   * message entered the consumer's queue.
   */
  readonly sentAt: string
  /** The message's body, unchanged. */
  readonly body: string
  /** The message attributes, such as `reason`. */
  readonly attributes: Readonly<Record<string, KeptAttribute>>
  /** The message group, if it has one. */
  readonly groupId?: string
  /** Only from a FIFO queue. It is a large decimal number that gives the order within the group. */
  readonly sequenceNumber?: string
  /** The X-Ray header. */
  readonly traceHeader?: string
  /** The queue that SQS moved it from. A dead letter that the consumer made has none. */
  readonly sourceQueueArn?: string
}

/**
 * Converts a message that was received with all its attributes and system attributes.
 *
 * @throws if SQS left out the ID, the body or the time
 */
export function keptLetter({
  MessageId,
  Body,
  Attributes = {},
  MessageAttributes = {},
}: Message): KeptLetter {
  if (MessageId === undefined || Body === undefined || Attributes.SentTimestamp === undefined)
    throw new Error('SQS returned a message without its ID, body or SentTimestamp')
  return {
    messageId: MessageId,
    sentAt: new Date(Number(Attributes.SentTimestamp)).toISOString(),
    body: Body,
    attributes: Object.fromEntries(
      Object.entries(MessageAttributes).map(([name, { DataType = 'String', StringValue, BinaryValue }]) => [
        name,
        { DataType, StringValue, BinaryValue: BinaryValue && Buffer.from(BinaryValue).toString('base64') },
      ]),
    ),
    groupId: Attributes.MessageGroupId,
    sequenceNumber: Attributes.SequenceNumber,
    traceHeader: Attributes.AWSTraceHeader,
    sourceQueueArn: Attributes.DeadLetterQueueSourceArn,
  }
}

/** What a key says about its letter, so that a search can pass it over. Each is a result of `tagOf`. */
interface KeyTags {
  readonly event: string
  /** Of the text `Type/id`. */
  readonly aggregate: string
  readonly group: string
}

/** A UUID stays readable. Other text is hashed, because it can be long or personal. A collision only costs a download. */
export function tagOf(text: string): string {
  return isUuid(text) ? text : createHash('sha256').update(text).digest('hex').slice(0, 16)
}

/**
 * Returns a key such as `dead-letters/2026-11-30T09-15-00.000Z_<message ID>_<event>_<aggregate>_<group>.json`. Keys sort
 * by age. A message always gets the same key, so moving it twice leaves one object. A key of format 3 ends after the
 * message ID.
 */
export function keptKey(letter: Pick<KeptLetter, 'sentAt' | 'messageId'> & Partial<KeptLetter>): string {
  const { sentAt, messageId, body = '', attributes = {}, groupId = '' } = letter
  const { field } = eventIn({ body, attributes })
  const tags = [field('eventId') ?? '', `${field('aggregateType')}/${field('aggregateId')}`, groupId].map(
    tagOf,
  )
  return `${KEPT_PREFIX}${[sentAt.replaceAll(':', '-'), messageId, ...tags].join('_')}.json`
}

const TAG = '_([0-9a-f-]{16,36})'
const KEY = new RegExp(
  `^${KEPT_PREFIX}(\\d{4}-\\d\\d-\\d\\dT\\d\\d)-(\\d\\d)-(\\d\\d\\.\\d{3}Z)_([^/]+?)(?:${TAG.repeat(3)})?\\.json$`,
)

interface KeptIdentity extends Pick<KeptLetter, 'sentAt' | 'messageId'> {
  /** Absent in a key of format 3. */
  readonly tags?: KeyTags
}

/** Returns `undefined` for a key that no keeper made. */
export function parseKeptKey(key: string): KeptIdentity | undefined {
  const [, hour, minute, second, messageId, event, aggregate = '', group = ''] = KEY.exec(key) ?? []
  if (messageId === undefined) return undefined
  const tags = event === undefined ? undefined : { event, aggregate, group }
  return { sentAt: `${hour}:${minute}:${second}`, messageId, tags }
}

const FORMAT = 1

/** Returns the object's content, which is JSON. */
export function keptText(letter: KeptLetter): string {
  return JSON.stringify({ format: FORMAT, ...letter })
}

/** @throws TypeError that says what is wrong with the text, and quotes none of it */
export function parseKeptText(text: string): KeptLetter {
  const stored = parseJson(text)
  if (!isPlainObject(stored)) throw new TypeError('it is not a JSON object in UTF-8')
  const { format, ...letter } = stored
  if (typeof format === 'number' && format > FORMAT)
    throw new TypeError(`a later release wrote it in format ${format}, so upgrade serverless-outbox`)
  if (format !== FORMAT) throw new TypeError(`its \`format\` is not ${FORMAT}`)
  assertKeptLetter(letter)
  return letter
}

const TEXTS = ['messageId', 'sentAt', 'body'] as const
const OPTIONAL_TEXTS = ['groupId', 'sequenceNumber', 'traceHeader', 'sourceQueueArn'] as const

function assertKeptLetter(
  letter: { readonly [Name in keyof KeptLetter]?: unknown },
): asserts letter is KeptLetter {
  const wrong =
    TEXTS.find((name) => typeof letter[name] !== 'string') ??
    OPTIONAL_TEXTS.find((name) => !isOptionalText(letter[name]))
  if (wrong !== undefined) throw new TypeError(`its \`${wrong}\` is not a string`)
  const { attributes } = letter
  if (!isPlainObject(attributes) || !Object.values(attributes).every(isAttribute))
    throw new TypeError('its `attributes` is not a map of SQS message attributes')
}

function isAttribute(value: unknown): boolean {
  return (
    isPlainObject(value) &&
    typeof value['DataType'] === 'string' &&
    [value['StringValue'], value['BinaryValue']].every(isOptionalText)
  )
}

function isOptionalText(value: unknown): boolean {
  return value === undefined || typeof value === 'string'
}
