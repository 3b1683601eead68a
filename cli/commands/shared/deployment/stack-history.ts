// A stack's events are the only record of what it had before its last deployment. This file reads the events, newest
// first, and groups the changes to resources by deployment.
//
// A stack can have years of events, so `reach` limits the pages. Within that limit, reading continues while the events
// are recent. In a stack with an outbox or a consumer, it also covers `USUAL_PAGES`, and the state before each recent
// update of a function. `cutAt` tells the caller that older events were left unread.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/APIReference/API_DescribeStackEvents.html

import { DescribeStackEventsCommand, type StackEvent } from '@aws-sdk/client-cloudformation'
import { paginate } from '../../../../lib/aws/paginate.js'
import { CONSUMER_MARK, OUTBOX_MARK } from '../../../../lib/deployed-names.js'
import { ENVIRONMENT } from '../../../../lib/environment.js'
import { isPlainObject, parseJson } from '../../../../lib/util/json.js'
import type { AwsClients } from '../aws/clients.js'
import { StackContents } from '../aws/stack-contents.js'
import { type DeployedRoute, parseDeployedRoute, RULE, SUBSCRIBER } from './deployed-route.js'

export interface Resource {
  readonly logicalId: string
  readonly physicalId: string
  readonly type: string
}

/** One deployment of a stack, including its rollback. Times are milliseconds since the epoch. */
export interface StackDeployment {
  readonly startedAt: number
  /** Absent while the deployment runs. */
  readonly endedAt?: number
  /** The stack's last status during this deployment. */
  readonly status?: string
}

/** A resource was created, updated, deleted or retained. */
export interface Change extends Resource {
  readonly status: string
  /** Milliseconds since the epoch. */
  readonly at: number
  /** The same object for all changes of one deployment. */
  readonly deployment: StackDeployment
  /** Only for a consumer's function, its keeper and a sweeper: the outbox's own variables after the change. */
  readonly variables?: Readonly<Record<string, string>>
  /** Only for a rule or subscriber. */
  readonly route?: DeployedRoute
}

export interface StackHistory {
  readonly name: string
  readonly id?: string
  /** What the stack has now. */
  readonly resources: readonly Resource[]
  /** Newest first. */
  readonly changes: readonly Change[]
  /** Newest first. */
  readonly deployments: readonly StackDeployment[]
  /** Set if the stack has events before this time that were not read. Milliseconds since the epoch. */
  readonly cutAt?: number
}

export interface Reach {
  readonly now: number
  /** `glance` reads only the last few hundred events, and `all` reads every one. @default 'usual' */
  readonly reach?: 'glance' | 'usual' | 'all'
}

export const NESTED_STACK = 'AWS::CloudFormation::Stack'
export const FUNCTION = 'AWS::Lambda::Function'
const KEPT_TYPES = /^AWS::(SQS::Queue|S3::Bucket|DynamoDB::(Global)?Table|CloudFormation::Stack)$/

/** An inbox forgets an event after this time by default, and a queue much sooner. Milliseconds. */
export const RECENT: number = 35 * 24 * 3_600_000
/** A page has about 100 events. A stack with an outbox or a consumer is read at least this far. */
const USUAL_PAGES = 30
const MAX_PAGES = { glance: 5, usual: 300 } as const

/** @param stack its name, or its ID if it may have been deleted @throws the SDK's error */
export async function readHistory(
  clients: AwsClients,
  stack: string,
  { now, reach = 'usual' }: Reach,
): Promise<StackHistory> {
  const log = new DeploymentLog(now)
  const { changes, deployments } = log
  const pages = paginate('NextToken', (NextToken?: string) =>
    clients.cloudFormation.send(new DescribeStackEventsCommand({ StackName: stack, NextToken })),
  )
  let resources: Resource[] | undefined
  let id: string | undefined
  let [pageCount, at] = [0, now]
  for await (const { StackEvents = [], NextToken } of pages) {
    resources ??= await listCurrentResources(clients, stack)
    for (const event of StackEvents) {
      at = event.Timestamp?.getTime() ?? at
      id = event.StackId
      log.add(event, at)
    }
    pageCount += 1
    if (!NextToken || reach === 'all') continue
    const hasOutboxOrConsumer = [...resources, ...changes].some(marksOutboxOrConsumer)
    const needsOlderEvents =
      now - at < RECENT ||
      (hasOutboxOrConsumer && (pageCount < USUAL_PAGES || lacksEarlierState(changes, now)))
    if (!needsOlderEvents || pageCount >= MAX_PAGES[reach])
      return {
        name: parseStackName(stack),
        id,
        resources,
        changes,
        deployments,
        cutAt: hasOutboxOrConsumer || needsOlderEvents ? at : undefined,
      }
  }
  return { name: parseStackName(stack), id, resources: resources ?? [], changes, deployments }
}

type Draft<T> = { -readonly [Key in keyof T]: T[Key] }

/** Groups a stack's events, which come newest first, by their deployment. */
class DeploymentLog {
  readonly changes: Change[] = []
  readonly deployments: StackDeployment[] = []
  #deployment: Draft<StackDeployment>
  /** Whether the stack's last event could be the deployment's first. */
  #hasSeenStart = false

  constructor(now: number) {
    this.#deployment = { startedAt: now }
  }

  add(event: StackEvent, at: number): void {
    if (event.PhysicalResourceId === event.StackId) this.#addStatus(event.ResourceStatus ?? '', at)
    else this.changes.push(...parseChange(event, at, this.#deployment))
    this.#deployment.startedAt = at
  }

  /**
   * A stack can repeat its first status in the middle of a deployment. So only the status before that ends the group.
   * https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/stack-resource-configuration-complete.html
   */
  #addStatus(status: string, at: number): void {
    const isStart = /^(CREATE|UPDATE|IMPORT|DELETE)_IN_PROGRESS$/.test(status)
    if (this.#hasSeenStart && !isStart) this.#deployment = { startedAt: at }
    this.#hasSeenStart = isStart
    if (this.#deployment.status !== undefined) return
    const endedAt = status.endsWith('_IN_PROGRESS') ? undefined : at
    this.deployments.push(Object.assign(this.#deployment, { status, endedAt }))
  }
}

/** A stack's ID contains its name. */
export function parseStackName(stack: string): string {
  return stack.split('/')[1] ?? stack
}

function marksOutboxOrConsumer({ logicalId }: Resource): boolean {
  return OUTBOX_MARK.test(logicalId) || CONSUMER_MARK.test(logicalId)
}

/** Whether a function was updated recently, and the events that were read don't say what it was like before. */
function lacksEarlierState(changes: readonly Change[], now: number): boolean {
  const oldest = new Map(changes.filter(({ variables }) => variables).map((one) => [one.logicalId, one]))
  return [...oldest.values()].some(({ status, at }) => status !== 'CREATE_COMPLETE' && now - at < RECENT)
}

async function listCurrentResources(clients: AwsClients, stack: string): Promise<Resource[]> {
  const { resources } = await StackContents.list(clients, stack)
  return resources
    .filter(
      ({ ResourceStatus }) => ResourceStatus !== 'DELETE_COMPLETE' && ResourceStatus !== 'DELETE_SKIPPED',
    )
    .map(({ LogicalResourceId = '', PhysicalResourceId = '', ResourceType = '' }) => ({
      logicalId: LogicalResourceId,
      physicalId: PhysicalResourceId,
      type: ResourceType,
    }))
}

function parseChange(event: StackEvent, at: number, deployment: StackDeployment): Change[] {
  const { LogicalResourceId = '', PhysicalResourceId, ResourceType: type = '', ResourceStatus = '' } = event
  if (!PhysicalResourceId || !/_(COMPLETE|SKIPPED)$/.test(ResourceStatus)) return []
  if (![FUNCTION, RULE, SUBSCRIBER].includes(type) && !KEPT_TYPES.test(type)) return []
  const variables = type === FUNCTION ? parseOutboxVariables(event.ResourceProperties) : undefined
  const route = parseDeployedRoute(type, event.ResourceProperties)
  const resource = { logicalId: LogicalResourceId, physicalId: PhysicalResourceId, type }
  return [{ ...resource, status: ResourceStatus, at, deployment, variables, route }]
}

/** The function's other variables may be secrets, so they are not kept. */
function parseOutboxVariables(properties: string | undefined): Record<string, string> | undefined {
  const variables = ['Environment', 'Variables'].reduce<unknown>(
    (outer, name) => (isPlainObject(outer) ? outer[name] : undefined),
    parseJson(properties),
  )
  if (!isPlainObject(variables)) return undefined
  const marks = [ENVIRONMENT.consumerName, ENVIRONMENT.keeperQueueName, ENVIRONMENT.relayMappingId]
  if (!marks.some((name) => name in variables)) return undefined
  return Object.fromEntries(
    Object.values(ENVIRONMENT).flatMap((name) =>
      name in variables ? [[name, String(variables[name])]] : [],
    ),
  )
}
