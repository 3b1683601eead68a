import { DescribeTableCommand, type TableDescription } from '@aws-sdk/client-dynamodb'
import { type FunctionConfiguration, GetFunctionConfigurationCommand } from '@aws-sdk/client-lambda'
import type { ScheduleSummary } from '@aws-sdk/client-scheduler'
import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../../lib/aws/paginate.js'
import { isNotFound } from '../../../lib/errors.js'
import { type Backlog, countBacklog, UNPUBLISHED_OWNERS } from '../../../lib/store/backlog.js'
import { ATTRIBUTE, OWNER, OWNER_INDEX } from '../../../lib/store/layout.js'
import { type IndexCursor, type IndexEntry, OwnerIndex } from '../../../lib/store/owner-index.js'
import { keyOf, SHARD_NAMES, shardKey } from '../../../lib/store/row.js'
import { type Clock, systemClock } from '../../../lib/util/clock.js'
import { CliError, isDenied } from '../errors.js'
import type { ConsumerOptions } from '../options.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { Subscriber } from '../shared/aws/custom-bus.js'
import { type OutboxResources, physicalIds, requireResource } from '../shared/aws/find-outbox.js'
import { findRelayMapping, type Mapping } from '../shared/aws/mappings.js'
import { outboxBuses } from '../shared/aws/outbox-buses.js'
import { RuleCache } from '../shared/aws/rules.js'
import { findSweepSchedule } from '../shared/aws/sweep-schedule.js'
import { type ReadConsumer, readConsumers } from '../shared/consumers/consumer-status.js'
import { type ConsumerRoute, findConsumers } from '../shared/deployment/routes.js'
import { Alarms } from './alarms.js'

/** The checks' input. Data that several checks need is read only once. */
export interface DoctorContext {
  readonly clients: AwsClients
  readonly outbox: OutboxResources
  /** The stacks that the user named. */
  readonly options: Pick<ConsumerOptions, 'stack' | 'consumerStack'>
  readonly region: string
  readonly clock: Clock
  /** @throws ResourceNotFoundException when the table does not exist; the SDK's error */
  readonly table: () => Promise<TableDescription>
  /** The relay's mapping, if it has one. @throws CliError when its ID is unknown; the SDK's error */
  readonly mapping: () => Promise<Mapping | undefined>
  /** Undefined without a stack, or if it was deleted. @throws the SDK's error */
  readonly sweepSchedule: () => Promise<ScheduleSummary | undefined>
  /** The relay, sweeper and redrive functions, if they exist. @throws CliError without a stack */
  readonly functions: () => Promise<OutboxFunctions>
  readonly backlog: () => Promise<Pick<Backlog, 'pending' | 'oldestPending' | 'dead' | 'noticesWaiting'>>
  readonly sample: () => Promise<IndexSample>
  readonly subscribers: () => Promise<Subscribers>
  readonly rules: RuleCache
  /** @throws CliError or the SDK's error when they cannot be listed */
  readonly consumers: () => Promise<Consumers>
  readonly alarms: () => Promise<Alarms>
}

interface Consumers {
  readonly routes: readonly ConsumerRoute[]
  readonly read: readonly ReadConsumer[]
}

interface Subscribers {
  /** This account's subscribers, on all buses. */
  readonly all: readonly Subscriber[]
  /** The ARNs of those that the outbox's stack created. */
  readonly inStack: readonly string[]
  /** Other accounts' subscribers on the outbox's bus, without the revoked ones. Only the bus's owner sees them. */
  readonly foreign: readonly Subscriber[]
}

export interface OutboxFunctions {
  readonly relay?: FunctionConfiguration
  readonly sweeper?: FunctionConfiguration
  readonly redrive?: FunctionConfiguration
}

/** @throws when the Region is not known */
export async function doctorContextOf(
  clients: AwsClients,
  outbox: OutboxResources,
  options: ConsumerOptions = {},
): Promise<DoctorContext> {
  const region = await clients.region()
  const index = new OwnerIndex(clients.documents, outbox)
  const rules = new RuleCache(clients)
  return {
    clients,
    outbox,
    options,
    region,
    clock: systemClock,
    table: once(async () => {
      const { Table } = await clients.dynamodb.send(new DescribeTableCommand({ TableName: outbox.tableName }))
      return Table ?? {}
    }),
    mapping: once(async () =>
      findRelayMapping(clients, { ...outbox, relayMappingId: requireResource(outbox, 'relayMappingId') }),
    ),
    sweepSchedule: once(() => findSweepSchedule(clients, outbox)),
    functions: once(() => functionsOf(clients, outbox)),
    backlog: once(() => countBacklog(index, region, { owners: UNPUBLISHED_OWNERS })),
    subscribers: once(() => subscribersOf(clients, outbox)),
    rules,
    consumers: once(async () => {
      const found = await findConsumers(clients, outbox, rules)
      return { routes: found.routes, read: await readConsumers(clients, found, { stack: outbox.stack }) }
    }),
    alarms: once(() => Alarms.read(clients)),
    sample: once(() => indexSample(clients, outbox, region)),
  }
}

async function functionsOf({ lambda }: AwsClients, outbox: OutboxResources): Promise<OutboxFunctions> {
  const { relayFunctionName, sweeperFunctionName, redriveFunctionName, stack } = outbox
  if (stack === undefined) throw new CliError('Cannot find the functions. Use --stack <name>')
  const read = async (FunctionName: string | undefined): Promise<FunctionConfiguration | undefined> =>
    FunctionName === undefined
      ? undefined
      : lambda.send(new GetFunctionConfigurationCommand({ FunctionName }))
  return {
    relay: await read(relayFunctionName),
    sweeper: await read(sweeperFunctionName),
    redrive: await read(redriveFunctionName),
  }
}

async function subscribersOf(clients: AwsClients, outbox: OutboxResources): Promise<Subscribers> {
  const api = await clients.customBus()
  const all = await api.subscribers()
  const onBus = await api.subscribers(outboxBuses(outbox).custom).catch((error: unknown) => {
    if (isDenied(error) || isNotFound(error)) return []
    throw error
  })
  return {
    all,
    inStack:
      outbox.stack === undefined ? [] : await physicalIds(clients, outbox.stack, 'AWS::EventsV2::Subscriber'),
    foreign: onBus.filter(({ arn, state }) => state !== 'REVOKED' && !all.some((own) => own.arn === arn)),
  }
}

function once<T>(read: () => Promise<T>): () => Promise<T> {
  let answer: Promise<T> | undefined
  return () => {
    answer ??= read()
    return answer
  }
}

interface IndexSample {
  /** Leaves out valid rows that wait for the archive, because there can be a week's worth of them. */
  readonly entries: readonly IndexEntry[]
  /** The number of rows scanned, including the ones left out of `entries`. */
  readonly lookedAt: number
  /** False if the index has more rows than were scanned. */
  readonly isComplete: boolean
}

const MAX_ENTRIES = 5_000
/**
 * The most 1 MB pages to scan: about 100,000 rows, or 2,500 read units. The scan needs this many to get past the rows
 * that wait for the archive.
 */
const MAX_PAGES = 20

/** Samples entries of every owner, shard and Region. A Query would miss the stray ones. @throws the SDK's error */
async function indexSample(
  { documents }: AwsClients,
  { tableName, keys }: OutboxResources,
  region: string,
): Promise<IndexSample> {
  const entries: IndexEntry[] = []
  const shards = SHARD_NAMES.map((name) => shardKey(OWNER.archive, region, name))
  const names = shards.map((_, place) => `:shard${place}`)
  let lookedAt = 0
  const pages = paginate(
    'LastEvaluatedKey',
    (after?: IndexCursor) =>
      documents.send(
        new ScanCommand({
          TableName: tableName,
          IndexName: OWNER_INDEX,
          FilterExpression: `NOT (#shard IN (${names.join(', ')}) AND begins_with(#due, :century))`,
          ExpressionAttributeNames: { '#shard': ATTRIBUTE.shard, '#due': ATTRIBUTE.due },
          ExpressionAttributeValues: {
            ':century': '20',
            ...Object.fromEntries(shards.map((shard, place) => [`:shard${place}`, shard])),
          },
          ExclusiveStartKey: after,
        }),
      ),
    { maxPages: MAX_PAGES, shouldStop: () => entries.length >= MAX_ENTRIES },
  )
  for await (const { Items, ScannedCount, LastEvaluatedKey } of pages) {
    for (const item of Items ?? [])
      entries.push({
        key: keyOf(item, keys),
        shard: String(item[ATTRIBUTE.shard]),
        due: String(item[ATTRIBUTE.due]),
      })
    lookedAt += ScannedCount ?? 0
    if (LastEvaluatedKey === undefined) return { entries, lookedAt, isComplete: true }
  }
  return { entries, lookedAt, isComplete: false }
}
