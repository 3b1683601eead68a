// Reads the environment variables that the construct sets, and combines them with the consumer's options.

import {
  CONSUMER_NAME,
  DEFAULT_INBOX_TTL_SECONDS,
  DEFAULT_KEYS,
  DEFAULT_TTL_ATTRIBUTE,
  ENVIRONMENT,
  isInLambda,
  type KeyNames,
} from '../../environment.js'
import { invalidOption, OutboxError, quoteSetting } from '../../errors.js'
import { NEEDS_RATE_LIMIT } from '../../rate-limit-variable.js'
import type { InboxTable } from '../inbox/inbox-store.js'
import type { QueueUrls } from '../message/consumer-queue.js'
import type { RetrySchedule } from '../message/retry-schedule.js'
import type { HoldSchedule } from '../settle/hold-schedule.js'
import type { ConsumerSettings } from './consumer-settings.js'

export type Environment = Readonly<Record<string, string | undefined>>

/** SQS hides a message for at most 12 hours in total. One hour leaves room for other visibility changes. */
const MAX_RETRY_SECONDS = 3_600

/** @throws OutboxError INVALID_CONFIGURATION naming the option or the variable */
export function consumerName(
  settings: Pick<ConsumerSettings, 'name' | 'inbox'>,
  environment: Environment,
): string {
  // With an inbox there is no default: two consumers with one name would skip each other's events.
  const fallback = settings.inbox === undefined ? 'consumer' : undefined
  const name = settings.name ?? environment[ENVIRONMENT.consumerName] ?? fallback
  if (typeof name === 'string' && CONSUMER_NAME.test(name)) return name
  throw invalidConsumerSettings(
    'name',
    ENVIRONMENT.consumerName,
    'have 1 to 64 characters of `A-Z a-z 0-9 _ . -`',
    name,
  )
}

/** @throws OutboxError INVALID_CONFIGURATION naming the option or the variable */
export function inboxTable(
  inbox: NonNullable<ConsumerSettings['inbox']>,
  environment: Environment,
): InboxTable {
  const tableName = inbox.tableName ?? environment[ENVIRONMENT.inboxTableName]
  if (tableName === undefined || tableName === '')
    throw invalidConsumerSettings(
      'inbox.tableName',
      ENVIRONMENT.inboxTableName,
      'be the name of a table',
      tableName,
    )
  return {
    tableName,
    keys: inbox.keys ?? keysOf(environment),
    ttlAttribute: inbox.ttlAttribute ?? environment[ENVIRONMENT.inboxTtlAttribute] ?? DEFAULT_TTL_ATTRIBUTE,
    ttlSeconds: seconds(
      'inbox.ttlSeconds',
      ENVIRONMENT.inboxTtlSeconds,
      inbox.ttlSeconds ?? environment[ENVIRONMENT.inboxTtlSeconds] ?? DEFAULT_INBOX_TTL_SECONDS,
      { least: 1 },
    ),
  }
}

/** @throws OutboxError INVALID_CONFIGURATION naming the option or the variable */
export function holdSettings(
  hold: Partial<HoldSchedule & QueueUrls>,
  environment: Environment,
): HoldSchedule & QueueUrls {
  return {
    queueUrl: text('hold.queueUrl', ENVIRONMENT.consumerQueueUrl, hold.queueUrl, environment),
    deadLetterQueueUrl: text(
      'hold.deadLetterQueueUrl',
      ENVIRONMENT.consumerDeadLetterQueueUrl,
      hold.deadLetterQueueUrl,
      environment,
    ),
    deadlineSeconds: seconds(
      'hold.deadlineSeconds',
      ENVIRONMENT.holdDeadlineSeconds,
      hold.deadlineSeconds ?? environment[ENVIRONMENT.holdDeadlineSeconds],
      { least: 1 },
    ),
    retrySeconds: seconds(
      'hold.retrySeconds',
      ENVIRONMENT.holdRetrySeconds,
      hold.retrySeconds ?? environment[ENVIRONMENT.holdRetrySeconds],
      { least: 0, most: MAX_RETRY_SECONDS },
    ),
  }
}

/**
 * Returns undefined unless the construct has the `retry` prop.
 *
 * @throws OutboxError INVALID_CONFIGURATION naming the variable
 */
export function retrySettings(
  environment: Environment,
): (RetrySchedule & QueueUrls & { readonly queueArn: string }) | undefined {
  if (environment[ENVIRONMENT.retryGiveUpSeconds] === undefined) return undefined
  const read = (variable: string, pattern: RegExp, rule: string): string => {
    const value = environment[variable]?.replace(NEEDS_RATE_LIMIT, '') ?? ''
    if (pattern.test(value)) return value
    throw invalidOption(
      variable,
      `${rule}, as the construct's \`retry\` prop sets this environment variable`,
      value,
    )
  }
  const number = (variable: string): number => Number(read(variable, /^[1-9]\d*$/, 'be a positive integer'))
  return {
    giveUpSeconds: number(ENVIRONMENT.retryGiveUpSeconds),
    baseSeconds: number(ENVIRONMENT.retryBaseSeconds),
    capSeconds: number(ENVIRONMENT.retryCapSeconds),
    retentionSeconds: number(ENVIRONMENT.consumerRetentionSeconds),
    maxReceiveCount: number(ENVIRONMENT.consumerMaxReceiveCount),
    queueArn:
      environment[ENVIRONMENT.consumerQueueArn] ??
      read(ENVIRONMENT.partialResponsesQueueArn, /./, "be the queue's ARN"),
    queueUrl: read(ENVIRONMENT.consumerQueueUrl, /./, "be the queue's URL"),
    deadLetterQueueUrl: read(ENVIRONMENT.consumerDeadLetterQueueUrl, /./, "be the dead-letter queue's URL"),
  }
}

/** Whether it is safe to list a queue's failed messages in the response. Outside Lambda, the caller reads it. */
export function reportsItemFailures(
  { reportBatchItemFailures }: Pick<ConsumerSettings, 'reportBatchItemFailures'>,
  environment: Environment,
  queueArn: string,
): boolean {
  // The variable names the queue, because a function can have a second mapping. OUTBOX_CONSUMER_NAME would not prove
  // that the mapping is the construct's, because people set it by hand.
  const isConstructsQueue = queueArn === environment[ENVIRONMENT.partialResponsesQueueArn]
  return (reportBatchItemFailures ?? isConstructsQueue) || !isInLambda(environment)
}

function keysOf(environment: Environment): KeyNames {
  const partitionKey = environment[ENVIRONMENT.inboxPartitionKey]
  if (partitionKey === undefined) return DEFAULT_KEYS
  const sortKey = environment[ENVIRONMENT.inboxSortKey] ?? ''
  return sortKey === '' ? { partitionKey } : { partitionKey, sortKey }
}

function text(path: string, variable: string, option: unknown, environment: Environment): string {
  const value = option ?? environment[variable]
  if (typeof value === 'string' && value !== '') return value
  throw invalidConsumerSettings(path, variable, 'be a non-empty string', value)
}

function seconds(
  path: string,
  variable: string,
  value: unknown,
  { least, most = Number.MAX_SAFE_INTEGER }: { readonly least: number; readonly most?: number },
): number {
  const number = typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value
  if (typeof number === 'number' && Number.isSafeInteger(number) && number >= least && number <= most)
    return number
  const range = most === Number.MAX_SAFE_INTEGER ? `from ${least}` : `from ${least} to ${most}`
  throw invalidConsumerSettings(path, variable, `be a whole number of seconds ${range}`, value)
}

function invalidConsumerSettings(path: string, variable: string, rule: string, value: unknown): OutboxError {
  return new OutboxError(
    'INVALID_CONFIGURATION',
    `Expected \`${path}\`, or else the environment variable ${variable}, to ${rule}, got ${quoteSetting(value)}. ` +
      "`addConsumer` and OutboxConsumer set these variables. For the inbox's variables, give them an `inbox`. " +
      "In a unit test, don't import the module that calls `createConsumer`: move the handlers to a module of their own, " +
      'and pass them to `recordConsumer`; see docs/testing.md#a-consumer',
    { path },
  )
}
