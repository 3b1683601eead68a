import { ListRulesCommand, ListTargetsByRuleCommand } from '@aws-sdk/client-eventbridge'
import { DescribeSubscriberCommand } from '@aws-sdk/client-eventbridgev2'
import { GetFunctionConfigurationCommand, ListEventSourceMappingsCommand } from '@aws-sdk/client-lambda'
import { GetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import type { AwsClients } from '../../../lib/cli/aws/clients.js'
import { isCustomBusArn } from '../../../lib/destination/custom-bus-ids.js'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { paginate } from '../../../lib/paginate.js'
import { resourceName } from '../../cloud/assembly/deployed-stack.js'
import { compilePatternText } from '../../cloud/events/pattern/event-pattern.js'
import { compileFilters, viewOf } from '../../cloud/events-v2/filters.js'
import type { BusEvent, LocalCloud, MetricDatum } from '../../cloud/index.js'

/** A rule or subscriber of the outbox's bus, with one target and the function that reads there. */
export interface Lane {
  /** The consumer's own name, or else the route's. */
  readonly name: string
  readonly route: Route & { readonly path: string }
  readonly queue?: LaneQueue
  /** Physical name of the function. */
  readonly consumer?: { readonly functionName: string; readonly path: string }
}

interface LaneQueue {
  readonly arn: string
  readonly url: string
  readonly path: string
  /** Where a message goes that was received `maxReceiveCount` times, and is not done. */
  readonly deadLetterUrl?: string
  readonly maxReceiveCount?: number
}

/**
 * The lanes of a bus, sorted by name. Rules without targets and the heartbeat rule are left out.
 *
 * @throws the SDK's error
 */
export async function findLanes(
  clients: AwsClients,
  cloud: Pick<LocalCloud, 'resources'>,
  eventBusArn: string,
  pathOf: PathOf,
): Promise<readonly Lane[]> {
  const readers = await queueReaders(clients)
  const lanes: Lane[] = []
  for await (const route of findRoutes(clients, eventBusArn)) {
    const { id, targetArn: arn } = route
    const path = pathOf(id)
    if (path.endsWith('/HeartbeatRule')) continue
    const functionName = /:function:([^:]+)/.exec(arn)?.[1] ?? readers.get(arn)
    const url = queueUrl(cloud, arn)
    lanes.push({
      name: (await consumerName(clients, functionName)) ?? shortened(path),
      route: { ...route, path },
      ...(url !== undefined && {
        queue: { arn, url, path: pathOf(url), ...(await redrivePolicy(clients, cloud, url)) },
      }),
      ...(functionName !== undefined && { consumer: { functionName, path: pathOf(functionName) } }),
    })
  }
  return lanes.sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Function by queue ARN. */
async function queueReaders({ lambda }: AwsClients): Promise<ReadonlyMap<string, string>> {
  const readers = new Map<string, string>()
  const pages = paginate('NextMarker', (Marker?: string) =>
    lambda.send(new ListEventSourceMappingsCommand({ Marker })),
  )
  for await (const { EventSourceMappings = [] } of pages)
    for (const { EventSourceArn = '', FunctionArn = '' } of EventSourceMappings)
      readers.set(EventSourceArn, FunctionArn.split(':')[6] ?? '')
  return readers
}

async function consumerName({ lambda }: AwsClients, functionName?: string): Promise<string | undefined> {
  if (functionName === undefined) return undefined
  const { Environment } = await lambda.send(
    new GetFunctionConfigurationCommand({ FunctionName: functionName }),
  )
  return Environment?.Variables?.[ENVIRONMENT.consumerName]
}

async function redrivePolicy(
  { sqs }: AwsClients,
  cloud: Pick<LocalCloud, 'resources'>,
  QueueUrl: string,
): Promise<Pick<LaneQueue, 'deadLetterUrl' | 'maxReceiveCount'>> {
  const { Attributes } = await sqs.send(
    new GetQueueAttributesCommand({ QueueUrl, AttributeNames: ['RedrivePolicy'] }),
  )
  const {
    deadLetterTargetArn,
    maxReceiveCount,
  }: { readonly deadLetterTargetArn?: string; readonly maxReceiveCount?: number | string } = JSON.parse(
    Attributes?.['RedrivePolicy'] ?? '{}',
  )
  return { deadLetterUrl: queueUrl(cloud, deadLetterTargetArn), maxReceiveCount: Number(maxReceiveCount) }
}

/** Undefined: it is no queue of the app. */
function queueUrl(cloud: Pick<LocalCloud, 'resources'>, arn: string | undefined): string | undefined {
  return cloud.resources('AWS::SQS::Queue').find(({ attributes }) => attributes['Arn'] === arn)?.ref
}

/** `Shop/Mail/Rule` is known as `Mail`. */
function shortened(path: string): string {
  return path.replace(/\/(Consumer\/)?(Rule|Subscriber\w*)$/, '')
}

/** The short name of a resource by its physical id or its name; the id itself when nobody knows it. */
export type PathOf = (idOrName: string) => string

/** The resource types that can appear in a call or an ARN and need a readable name. */
const TYPES = [
  'AWS::Events::EventBus',
  'AWS::Events::Rule',
  'AWS::EventsV2::EventBus',
  'AWS::EventsV2::Subscriber',
  'AWS::Lambda::Function',
  'AWS::SQS::Queue',
] as const

/**
 * Construct paths without the stack and without what the CDK adds: `Outbox/Relay`. A call of a function has its logical id,
 * so that is known, too.
 */
export function constructPaths(cloud: Pick<LocalCloud, 'resources'>): PathOf {
  const paths = new Map<string, string>()
  for (const type of TYPES)
    for (const resource of cloud.resources(type)) {
      const { ref, logicalId } = resource
      const path = resourceName(resource).replace(/^[^/]+\//, '')
      // `Ref` of a rule is `bus|name`, but the name alone on the default bus.
      for (const id of [ref, logicalId, ref.slice(ref.indexOf('|') + 1)]) paths.set(id, path)
    }
  return (idOrName) => paths.get(idOrName) ?? idOrName
}

/** How events get from a bus to one target: by a rule on a classic bus, or by a subscriber on a custom one. */
interface Route {
  /** The rule's name, or the subscriber's ARN. */
  readonly id: string
  readonly targetArn: string
  readonly matches: (event: Pick<BusEvent, 'envelope' | 'eventGroupId' | 'deduplicationId'>) => boolean
  /** Whether the metric reports that this route matched an event. */
  readonly isMatchMetric: (datum: MetricDatum) => boolean
}

/** Works for both `event-bus/<name>` and `event-busv2/<name>/<id>`. */
export function busNameOf(busArn: string): string {
  return busArn.split('/')[1] ?? busArn
}

/** @throws the SDK's error */
function findRoutes(clients: AwsClients, busArn: string): AsyncIterable<Route> {
  return isCustomBusArn(busArn) ? subscriberRoutes(clients, busArn) : ruleRoutes(clients, busArn)
}

async function* ruleRoutes({ events }: AwsClients, EventBusName: string): AsyncIterable<Route> {
  const pages = paginate('NextToken', (NextToken?: string) =>
    events.send(new ListRulesCommand({ EventBusName, NextToken })),
  )
  for await (const { Rules = [] } of pages) {
    for (const { Name: id = '', EventPattern: text, State } of Rules) {
      // A rule without a pattern has a schedule.
      const pattern = text === undefined || State === 'DISABLED' ? undefined : compilePatternText(text)
      const { Targets = [] } = await events.send(new ListTargetsByRuleCommand({ EventBusName, Rule: id }))
      yield* Targets.map(
        ({ Arn: targetArn = '' }): Route => ({
          id,
          targetArn,
          matches: ({ envelope }) => pattern?.matches(envelope) === true,
          // Rules on different buses may share a name. The default bus has no dimension.
          isMatchMetric: ({ name, dimensions }) =>
            name === 'MatchedEvents' &&
            dimensions['RuleName'] === id &&
            (dimensions['EventBusName'] ?? 'default') === busNameOf(EventBusName),
        }),
      )
    }
  }
}

/** The spies don't report these. Only a subscriber that redrives single events filters by them. */
const UNKNOWN_FIELDS = { id: '', sequenceNumber: '', ingestedAt: 0 }

async function* subscriberRoutes(clients: AwsClients, busArn: string): AsyncIterable<Route> {
  const api = await clients.customBus()
  for (const { arn, eventBusArn, targetArn } of await api.subscribers()) {
    if (eventBusArn !== busArn) continue
    const { FilterConfiguration } = await api.client.send(
      new DescribeSubscriberCommand({ SubscriberArn: arn }),
    )
    const filter = compileFilters(FilterConfiguration && { ...FilterConfiguration })
    yield {
      id: arn,
      targetArn,
      matches: ({ envelope, eventGroupId: groupId = '', deduplicationId }) =>
        filter(viewOf({ ...UNKNOWN_FIELDS, envelope, groupId, deduplicationId }, 'LIVE')),
      isMatchMetric: ({ name, dimensions }) =>
        name === 'FilterMatched' && arn.endsWith(`/${dimensions['Subscriber']}`),
    }
  }
}
