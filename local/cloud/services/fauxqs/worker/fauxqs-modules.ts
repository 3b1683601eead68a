import type { BuildAppOptions } from 'fauxqs'
import type { JsonRecord } from '../../../core/json.js'
import type { S3Routes } from './s3-routes.js'

type Stores = NonNullable<BuildAppOptions['stores']>

export type SqsStore = Stores['sqsStore']
export type SqsQueue = NonNullable<ReturnType<SqsStore['getQueueByName']>>
export type SqsMessage = SqsQueue['messages'][number]
export type ReceivedMessage = ReturnType<SqsQueue['dequeue']>[number]
export type S3Store = Stores['s3Store']
export type S3Object = ReturnType<S3Store['getObject']>

/** An SQS action of the emulator. Only ReceiveMessage returns a promise, and it is told not to wait. */
export type SqsAction = (
  body: JsonRecord,
  store: SqsStore,
  request: { readonly headers: Readonly<Record<string, string>> },
) => JsonRecord

/** Why SQS refuses a call or an entry of a batch. */
export interface Refusal {
  readonly Code: string
  readonly Message: string
}

export interface SqsErrorConstructor {
  new (code: string, message: string, statusCode?: number): SqsError
}

export interface SqsError extends Error {
  readonly code: string
  readonly statusCode: number
  /** `AWS.SimpleQueueService.NonExistentQueue;Sender` */
  readonly queryErrorHeader: string
  readonly toJSON: () => JsonRecord
}

export interface FauxqsModules {
  readonly SqsStore: {
    new (): SqsStore
    createMessage(
      body: string,
      attributes?: SqsMessage['messageAttributes'],
      delaySeconds?: number,
      groupId?: string,
      deduplicationId?: string,
    ): SqsMessage
  }
  readonly S3Store: new () => S3Store
  /** Loads S3's actions. Many runs never use their buckets, so this only happens on demand. */
  readonly addS3Routes: (routes: S3Routes, store: S3Store) => Promise<void>
  readonly SqsError: SqsErrorConstructor
  readonly QueueDoesNotExistError: new () => SqsError
  /** By operation: `SendMessage`. */
  readonly actions: ReadonlyMap<string, SqsAction>
  /** The attributes that SetQueueAttributes accepts. */
  readonly settableAttributes: Set<string>
  /** Its `test` says whether a body has a character that is not allowed. */
  readonly invalidCharacter: RegExp
  readonly md5OfAttributes: (attributes: SqsMessage['messageAttributes']) => string
}

export function isSqsError(error: unknown): error is SqsError {
  return error instanceof Error && error.name === 'SqsError' && 'queryErrorHeader' in error
}

/** The SQS operations that the emulator's own actions answer. */
export const EMULATOR_OPERATIONS: readonly string[] = [
  'CreateQueue',
  'DeleteQueue',
  'GetQueueAttributes',
  'GetQueueUrl',
  'ListQueueTags',
  'ListQueues',
  'PurgeQueue',
  'ReceiveMessage',
  'SendMessage',
  'SetQueueAttributes',
  'TagQueue',
  'UntagQueue',
]

/**
 * Loads the emulator's internal modules. Its package does not export them, which is why its version is pinned.
 * If you load another one, add it to scripts/bundle-fauxqs.ts.
 * @param fauxqsUrl the URL that their paths are relative to
 */
export async function loadFauxqs(fauxqsUrl: string): Promise<FauxqsModules> {
  const load = async (path: string) => import(new URL(path, fauxqsUrl).href)
  const [sqsStore, s3Store, errors, sqsTypes, md5, actions] = await Promise.all([
    load('./sqs/sqsStore.js'),
    load('./s3/s3Store.js'),
    load('./common/errors.js'),
    load('./sqs/sqsTypes.js'),
    load('./common/md5.js'),
    Promise.all(
      EMULATOR_OPERATIONS.map(async (operation): Promise<[string, SqsAction]> => {
        const name = `${operation.charAt(0).toLowerCase()}${operation.slice(1)}`
        return [operation, (await load(`./sqs/actions/${name}.js`))[name]]
      }),
    ),
  ])
  return {
    SqsStore: sqsStore.SqsStore,
    S3Store: s3Store.S3Store,
    addS3Routes: async (routes, store) => (await load('./s3/s3Router.js')).registerS3Routes(routes, store),
    SqsError: errors.SqsError,
    QueueDoesNotExistError: errors.QueueDoesNotExistError,
    actions: new Map(actions),
    settableAttributes: sqsTypes.SETTABLE_ATTRIBUTES,
    invalidCharacter: sqsTypes.INVALID_MESSAGE_BODY_CHAR,
    md5OfAttributes: md5.md5OfMessageAttributes,
  }
}

/** The characters that SQS allows in a body or an attribute. */
export const VALID_TEXT: RegExp = /^[\t\n\r\u0020-\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]*$/u

/** Makes the emulator accept what SQS accepts: characters beyond 16 bits (emoji), and all queue attributes. */
export function patchModules({ invalidCharacter, settableAttributes }: FauxqsModules): void {
  invalidCharacter.test = (body) => !VALID_TEXT.test(body)
  for (const name of ['DeduplicationScope', 'FifoThroughputLimit']) settableAttributes.add(name)
}

/** A message, plus the fields that the emulator does not store. */
export interface StoredMessage extends SqsMessage {
  /** The sender's `AWSTraceHeader`. */
  traceHeader?: string
  /** When the message entered this queue. Milliseconds since the epoch. */
  enqueuedAt?: number
  /** When the latest receive happened. Milliseconds since the epoch. */
  receivedAt?: number
  /** The receipt handle of the latest receive. */
  latestReceipt?: string
}
