// The consumers of a chaos run: how they are deployed, how the run steers their handler, and where their effects are.

import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, GetCommand, paginateScan } from '@aws-sdk/lib-dynamodb'
import { type Duration, Stack } from 'aws-cdk-lib'
import { AttributeType, BillingMode, Table } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { ConsumerRetryProps, HoldProps, TransactionalOutbox } from 'serverless-outbox/cdk'
import { type Interceptor, jsonResponse, type LocalCloud } from 'serverless-outbox/local'
import {
  type Answer,
  BY_AGGREGATE,
  BY_AGGREGATE_VARIABLE,
  CONSUMER_VARIABLE,
  CONSUMERS,
  type ConsumerName,
  DEFINITIONS,
  DEPENDENCY_PREFIX,
  EFFECTS_PREFIX,
  type Effect,
  type HandlerName,
  REMINDERS_VARIABLE,
  TOTAL_KEY,
  TOTAL_VARIABLE,
  WITH_REMINDERS,
} from './protocol.js'
import { type Bundle, chaosFunction } from './stack.js'

type Part = 'handler' | 'table' | 'mapping' | 'queue' | 'deadLetterQueue' | 'undeliveredQueue' | 'bucket'

export type ConsumerPaths = Record<Part | 'consumer', string>

/** Construct paths of a consumer's resources. @param stack only if the consumer is not in the outbox's stack */
export function pathsOf(name: string, id: string = name, stack?: string): ConsumerPaths {
  const consumer = `${stack ?? 'Chaos/Outbox'}/${id}`
  return {
    consumer,
    handler: `${stack ?? 'Chaos'}/${name}Handler`,
    table: `${stack ?? 'Chaos'}/${name}Table`,
    mapping: `${consumer}/Mapping`,
    queue: `${consumer}/Queue`,
    deadLetterQueue: `${consumer}/DeadLetterQueue`,
    undeliveredQueue: `${consumer}/UndeliveredQueue`,
    bucket: `${consumer}/DeadLetterBucket`,
  }
}

/** What a deployment can change about a consumer. */
export interface Shape {
  /** The construct ID. @default - the consumer's first name */
  readonly id?: string
  /** @default - the consumer's first name */
  readonly consumerName?: string
  /** Starts the IDs of the function and the table. @default - the consumer's first name */
  readonly prefix?: string
  /** @default - only for the consumer `Fifo` */
  readonly fifo?: boolean
  /** @default - the product's times */
  readonly retry?: ConsumerRetryProps
  /** Only for the consumer `Hold`. @default - the product's times */
  readonly hold?: HoldProps
  readonly timeout?: Duration
  /** Only without a seed, and not for `Hold`. */
  readonly takesReminders?: boolean
  readonly keepsTotal?: boolean
  /** Gives it the other layout than it began with. */
  readonly isSwitched?: boolean
  /** Leaves only the function and its table. */
  readonly isRemoved?: boolean
}

/** One consumer is not compact. It stays the same one for two seeds, so that it subscribes in both ways. */
function beginsCompact(name: ConsumerName, seed = 0): boolean {
  return name !== CONSUMERS.at(-Math.floor(seed / 2) % CONSUMERS.length)
}

/** Adds a consumer's function, and the table for its inbox and its effects. */
export async function addHandler(
  stack: Stack,
  bundle: Bundle,
  name: HandlerName,
  { prefix = name, timeout }: Pick<Shape, 'prefix' | 'timeout'> = {},
): Promise<{ handler: LambdaFunction; table: Table }> {
  const table = new Table(stack, `${prefix}Table`, {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    billingMode: BillingMode.PAY_PER_REQUEST,
    timeToLiveAttribute: 'expiresAt',
  })
  const code = await bundle('test/chaos/handlers/handler.ts')
  const handler = chaosFunction(stack, `${prefix}Handler`, code, timeout)
  handler.addEnvironment(CONSUMER_VARIABLE, name)
  table.grant(handler, 'dynamodb:UpdateItem')
  return { handler, table }
}

/**
 * Adds a consumer, its function, and a table for its inbox and its effects. Two of the four consumers subscribe by
 * event type and two with `allEventsOf`, and the next seed swaps them. Without a seed, all subscribe by event type.
 */
export async function addChaosConsumer(
  outbox: TransactionalOutbox,
  bundle: Bundle,
  name: ConsumerName,
  { seed, scope, prefix = name, ...shape }: Shape & { readonly seed?: number; readonly scope?: Stack },
): Promise<void> {
  const { id = name, consumerName = name, fifo = name === 'Fifo', retry = {}, hold = {}, timeout } = shape
  const stack = scope ?? Stack.of(outbox)
  const { handler, table } = await addHandler(stack, bundle, name, { prefix, timeout })
  if (shape.takesReminders) handler.addEnvironment(REMINDERS_VARIABLE, 'true')
  if (shape.keepsTotal) {
    handler.addEnvironment(TOTAL_VARIABLE, 'true')
    table.grant(handler, 'dynamodb:GetItem')
  }
  const isByAggregate = seed !== undefined && (seed + CONSUMERS.indexOf(name)) % 2 === 1
  if (isByAggregate) handler.addEnvironment(BY_AGGREGATE_VARIABLE, 'true')
  if (shape.isRemoved === true) return

  const inbox = { table, keys: { partitionKey: 'pk' } }
  const isCompact = beginsCompact(name, seed) !== (shape.isSwitched === true)
  const common = { id, handler, consumerName, inbox, retry, scope, ...(!isCompact && { compact: false }) }
  const definitions = isByAggregate ? BY_AGGREGATE : DEFINITIONS
  if (name === 'Hold') outbox.addConsumer(definitions.Hold, { ...common, hold })
  else outbox.addConsumer((shape.takesReminders ? WITH_REMINDERS : definitions)[name], { ...common, fifo })
}

/**
 * Plays the service that a handler calls for each try of an event.
 * @param caller the logical ID of the handler's function
 */
export function answerHandler(caller: string, answer: (eventId: string) => Answer): Interceptor {
  return async (call, next) => {
    const key = (call.input['Key'] as { readonly pk?: { readonly S?: string } } | undefined)?.pk?.S
    if (call.caller.name !== caller || call.operation !== 'GetItem' || !key?.startsWith(DEPENDENCY_PREFIX))
      return next()
    return jsonResponse({ Item: { answer: { S: answer(key.slice(DEPENDENCY_PREFIX.length)) } } })
  }
}

/** For each aggregate, its effects in order. */
export async function effectsOf(
  cloud: LocalCloud,
  name: HandlerName,
  paths: ConsumerPaths = pathsOf(name),
): Promise<Effect[][]> {
  const client = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
  const TableName = cloud.physicalId(paths.table)
  const lists: Effect[][] = []
  try {
    for await (const { Items = [] } of paginateScan({ client }, { TableName, ConsistentRead: true }))
      for (const { pk, effects, ranAs } of Items)
        if (String(pk).startsWith(EFFECTS_PREFIX))
          lists.push(effects.map((eventId: string, at: number) => ({ eventId, consumerName: ranAs[at] })))
    return lists
  } finally {
    client.destroy()
  }
}

export async function totalOf(cloud: LocalCloud, name: ConsumerName): Promise<number> {
  const client = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
  const input = { TableName: cloud.physicalId(pathsOf(name).table), Key: TOTAL_KEY, ConsistentRead: true }
  const { Item } = await client.send(new GetCommand(input)).finally(() => client.destroy())
  return Item?.['n'] ?? 0
}
