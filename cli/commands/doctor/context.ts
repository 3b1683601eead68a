import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../../lib/aws/paginate.js'
import { isNotFound } from '../../../lib/errors.js'
import { type Backlog, UNPUBLISHED_OWNERS } from '../../../lib/store/backlog.js'
import { ATTRIBUTE, OWNER, OWNER_INDEX } from '../../../lib/store/layout.js'
import { type IndexCursor, type IndexEntry, OwnerIndex } from '../../../lib/store/owner-index.js'
import { keyOf, SHARD_NAMES, shardKey } from '../../../lib/store/row.js'
import { type Clock, systemClock } from '../../../lib/util/clock.js'
import { ignoreDenials } from '../denied-reads.js'
import { isDenied } from '../errors.js'
import type { ConsumerOptions } from '../options.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { Subscriber } from '../shared/aws/custom-bus.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { outboxBuses } from '../shared/aws/outbox-buses.js'
import { type ReadConsumer, readConsumers } from '../shared/consumers/consumer-status.js'
import type { StackRoute } from '../shared/deployment/consumers-in-stack.js'
import { type Account, createDeployment, type Deployment, once } from '../shared/deployment/deployment.js'
import { type ConsumerRoute, type FoundConsumers, findSubscribedRoutes } from '../shared/deployment/routes.js'
import type { ReadFeedback } from '../shared/deployment/stack-events.js'
import { readBacklog } from '../shared/rows/read-backlog.js'

/** The checks' input. Data that several checks need is read only once. */
export interface DoctorContext extends Deployment {
  readonly options: ConsumerOptions
  readonly region: string
  readonly clock: Clock
  readonly backlog: () => Promise<
    Pick<Backlog, 'pending' | 'oldestPending' | 'firstScheduled' | 'dead' | 'noticesWaiting'>
  >
  readonly sample: () => Promise<IndexSample>
  readonly subscribers: () => Promise<Subscribers>
  /** Those that subscribe to the outbox's source. @throws CliError or the SDK's error when they cannot be listed */
  readonly consumers: () => Promise<Consumers>
}

/** The input of the checks that need no outbox. */
export interface ConsumerContext<Route = ConsumerRoute> extends Account {
  readonly options: ConsumerOptions
  readonly clock: Clock
  readonly consumers: () => Promise<Consumers<Route>>
  /** Whether these consumers get another service's events. */
  readonly isForeign?: boolean
}

export interface ForeignContext extends ConsumerContext<StackRoute> {
  /** The names of the outbox's own consumers. A command prefers those to a foreign one with the same name. */
  readonly ownNames: readonly string[]
}

export function createForeignContext(
  account: Account,
  found: FoundConsumers<StackRoute>,
  options: ConsumerOptions,
  ownNames: readonly string[] = [],
): ForeignContext {
  const consumers = once(async () => ({
    routes: found.routes,
    read: await readConsumers(account, found, options),
  }))
  return { ...account, options, clock: systemClock, consumers, isForeign: true, ownNames }
}

interface Consumers<Route = ConsumerRoute> {
  readonly routes: readonly Route[]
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

/** @throws when the Region is not known */
export async function doctorContextOf(
  clients: AwsClients,
  outbox: OutboxResources,
  options: ConsumerOptions = {},
  feedback?: ReadFeedback,
): Promise<DoctorContext> {
  const region = await clients.region()
  const index = new OwnerIndex(clients.documents, outbox)
  const deployment = createDeployment(clients, outbox, feedback)
  return {
    ...deployment,
    options,
    region,
    clock: systemClock,
    backlog: once(() => readBacklog(index, region, UNPUBLISHED_OWNERS)),
    subscribers: once(() => subscribersOf(deployment)),
    consumers: once(async () => {
      const found = await findSubscribedRoutes(deployment)
      return { routes: found.routes, read: await readConsumers(deployment, found, { stack: outbox.stack }) }
    }),
    sample: once(() => indexSample(clients, outbox, region)),
  }
}

async function subscribersOf({
  clients,
  outbox,
  stack,
  accountSubscribers,
}: Deployment): Promise<Subscribers> {
  const api = await clients.customBus()
  const all = await accountSubscribers()
  const onBus = await ignoreDenials(() => api.subscribers(outboxBuses(outbox).custom)).catch(
    (error: unknown) => {
      if (isDenied(error) || isNotFound(error)) return []
      throw error
    },
  )
  return {
    all,
    inStack:
      outbox.stack === undefined ? [] : (await stack(outbox.stack)).physicalIds('AWS::EventsV2::Subscriber'),
    foreign: onBus.filter(({ arn, state }) => state !== 'REVOKED' && !all.some((own) => own.arn === arn)),
  }
}

interface IndexSample {
  /** Leaves out valid published rows, because there can be weeks of them. */
  readonly entries: readonly IndexEntry[]
  /** The number of rows scanned, including the ones left out of `entries`. */
  readonly lookedAt: number
  /** False if the index has more rows than were scanned. */
  readonly isComplete: boolean
}

const MAX_ENTRIES = 5_000
/**
 * The most 1 MB pages to scan: about 100,000 rows, or 2,500 read units. The scan needs this many to get past the
 * published rows.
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
