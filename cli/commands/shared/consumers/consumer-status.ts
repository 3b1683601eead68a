import { mapConcurrently } from '../../../../lib/util/collections.js'
import type { OperateOptions } from '../../options.js'
import type { AwsClients } from '../aws/clients.js'
import { queueDepth, queueUrl } from '../aws/queues.js'
import { type Consumer, NoMapping, whyUnseen } from '../deployment/consumer.js'
import type { Deployment } from '../deployment/deployment.js'
import { findConsumers } from '../deployment/find-consumers.js'
import { CONCURRENT_CONSUMERS, type ConsumerRoute, type FoundConsumers } from '../deployment/routes.js'

/** A consumer's message counts, which include messages in flight. Null means unknown. */
export interface ConsumerStatus {
  /** The subscriber's name, if the consumer's name cannot be read. */
  readonly name: string
  /** The name of its queue, which tells apart two consumers with the same name. */
  readonly queue: string | null
  /** Its state as Lambda reports it, or `absent` if the queue has no mapping. */
  readonly mapping: string | null
  readonly functionName: string | null
  readonly hasHold: boolean | null
  readonly waiting: number | null
  /** In the dead-letter queue and the bucket together. */
  readonly dead: number | null
  /** Whether the bucket has more dead letters than were counted. */
  readonly isDeadLowerBound: boolean
  readonly undelivered: number | null
  /** Why some figures are unknown. */
  readonly error: string | null
}

export interface ConsumerStatuses {
  /** Null if the consumers could not be listed. */
  readonly consumers: readonly ConsumerStatus[] | null
  readonly consumersError: string | null
}

const UNKNOWN = {
  queue: null,
  mapping: null,
  functionName: null,
  hasHold: null,
  waiting: null,
  dead: null,
  isDeadLowerBound: false,
  undelivered: null,
} as const

const MAX_COUNTED_OBJECTS = 10_000

/** Counts without receiving any message. It never throws, because the rest of a report is useful without consumers. */
export async function consumerStatuses(
  deployment: Deployment,
  options: OperateOptions,
): Promise<ConsumerStatuses> {
  try {
    const read = await readConsumers(deployment, await findConsumers(deployment), options)
    return { consumers: read.map(({ status }) => status), consumersError: null }
  } catch (error) {
    return { consumers: null, consumersError: whyUnseen(error, options, 'outbox.grantOperate') }
  }
}

export interface ReadConsumer {
  readonly status: ConsumerStatus
  /** Null if it could not be read. Its status says why. */
  readonly consumer: Consumer | null
}

/** It never throws. */
export async function readConsumers(
  deployment: Deployment,
  { routes, unread }: FoundConsumers,
  options: OperateOptions,
): Promise<ReadConsumer[]> {
  const read = await mapConcurrently(routes, (route) => readConsumer(deployment, route, options), {
    concurrency: CONCURRENT_CONSUMERS,
  })
  const unknown = unread.map(({ name, error }) => ({ name, ...UNKNOWN, error: whyUnseen(error, options) }))
  return [...read, ...unknown.map((status) => ({ status, consumer: null }))]
}

async function readConsumer(
  deployment: Deployment,
  route: ConsumerRoute,
  options: OperateOptions,
): Promise<ReadConsumer> {
  const { clients } = deployment
  let error: string | null = null
  let hasMapping = true
  const orNull = <T>(reading: Promise<T>): Promise<T | null> =>
    reading.catch((cause: unknown) => {
      if (cause instanceof NoMapping) hasMapping = false
      error ??= whyUnseen(cause, options)
      return null
    })
  const depth = async (url: Promise<string>): Promise<number | null> => {
    const count = await orNull(queueDepth(clients, url))
    if (count === null) error ??= 'one of its queues was deleted'
    return count
  }
  const consumer = await orNull(deployment.consumer(route))
  const waiting = await depth(queueUrl(clients, route.queueArn))
  const undelivered = await Promise.all(route.undeliveredArns.map((arn) => depth(queueUrl(clients, arn))))
  const queued = consumer && (await depth(Promise.resolve(consumer.deadLetterQueueUrl)))
  const kept = consumer?.bucket === undefined ? 0 : await orNull(countKept(clients, consumer.bucket))
  const status = {
    name: route.name,
    queue: route.queueArn.split(':').at(-1) ?? null,
    mapping: hasMapping ? (consumer?.mappingState ?? null) : 'absent',
    functionName: consumer?.functionName ?? null,
    hasHold: consumer?.hasHold ?? null,
    waiting,
    dead: queued === null ? null : queued + (kept ?? 0),
    isDeadLowerBound: kept === null || kept >= MAX_COUNTED_OBJECTS,
    undelivered: undelivered.reduce((sum, count) => (sum === null || count === null ? null : sum + count), 0),
    error,
  }
  return { status, consumer }
}

async function countKept(clients: AwsClients, bucket: string): Promise<number> {
  // Imported lazily, so that `status` loads the S3 client only for a consumer with `retry`.
  const { LetterBucket } = await import('./letter-bucket.js')
  const letters = new LetterBucket(clients, bucket)
  try {
    return (await letters.keys(MAX_COUNTED_OBJECTS)).length
  } finally {
    letters.close()
  }
}

/** For example `2 waiting, 1 dead, 0 undelivered`. */
export function consumerText(status: ConsumerStatus): string {
  const { waiting, dead, isDeadLowerBound, undelivered, mapping, error } = status
  const known = [
    ...(waiting === null ? [] : [`${waiting} waiting`]),
    ...(dead === null ? [] : [`${dead}${isDeadLowerBound ? ' or more' : ''} dead`]),
    ...(undelivered === null ? [] : [`${undelivered} undelivered`]),
    ...(mapping === null || mapping === 'Enabled' ? [] : [`mapping ${mapping}`]),
  ].join(', ')
  if (error === null) return known
  return known === '' ? `unknown: ${error}` : `${known}; the rest is unknown: ${error}`
}
