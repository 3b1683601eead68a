// A stack's events are the only record of what it had before its last deployment. This file reads the events, newest
// first, and groups the changes to resources by deployment.
//
// A stack can have years of events, so each caller chooses a `pageLimit`. `cutAt` says that older events were left unread.

import { CONSUMER_MARK, OUTBOX_MARK } from '../../../../lib/deployed-names.js'
import { type DeployedRoute, RULE, SUBSCRIBER } from './deployed-route.js'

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
  /** The same for a relay. */
  readonly relayVariables?: Readonly<Record<string, string>>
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

export interface ParsedEvent {
  readonly at?: number
  /** Only for an event of the stack itself. */
  readonly stackStatus?: string
  readonly change?: Omit<Change, 'at' | 'deployment'>
}

export interface EventPage {
  readonly events: readonly ParsedEvent[]
  /** Absent on the last page. */
  readonly readNext?: () => Promise<EventPage>
}

export interface StackEvents extends Pick<StackHistory, 'name' | 'id' | 'resources'> {
  readonly firstPage: EventPage
}

/**
 * How many pages of a stack's events to read.
 *
 * - `usual` reads the recent events. In a stack with an outbox or a consumer, it also covers `USUAL_PAGES`, and the
 *   state before each recent update of a function.
 * - `glance` and `brief` do the same, with a lower limit on the pages.
 * - `{ stateAt }` reads as far as `usual`, and then until the events show each rule and function as it was at that time.
 * - `all` reads every event.
 */
export type PageLimit = 'glance' | 'brief' | 'usual' | { readonly stateAt: number } | 'all'

export interface HistoryOptions {
  readonly now: number
  /** @default 'usual' */
  readonly pageLimit?: PageLimit
}

export const NESTED_STACK = 'AWS::CloudFormation::Stack'
export const FUNCTION = 'AWS::Lambda::Function'
/** The resources that decide what a consumer is subscribed to. */
export const SUBSCRIPTION_TYPES: readonly string[] = [FUNCTION, RULE, SUBSCRIBER]

/** An inbox forgets an event after this time by default, and a queue much sooner. Milliseconds. */
export const RECENT: number = 35 * 24 * 3_600_000
/** A page has about 100 events. A stack with an outbox or a consumer is read at least this far. */
export const USUAL_PAGES = 30
const MAX_PAGES = { glance: 5, brief: USUAL_PAGES, usual: 300 } as const
/** A nested stack's change counts from the end of its parent's deployment, so allow this long for that. Milliseconds. */
const LONGEST_DEPLOYMENT = 2 * 24 * 3_600_000

/** @throws the SDK's error */
export async function buildHistory(
  { firstPage, ...stack }: StackEvents,
  { now, pageLimit = 'usual' }: HistoryOptions,
): Promise<StackHistory> {
  const log = new DeploymentLog(now)
  const { changes, deployments } = log
  const history = { ...stack, changes, deployments }
  let at = now
  for (let page = firstPage, pageCount = 1; ; page = await page.readNext(), pageCount += 1) {
    for (const event of page.events) {
      at = event.at ?? at
      log.add(event, at)
    }
    if (page.readNext === undefined) return history
    if (pageLimit === 'all') continue
    if (typeof pageLimit === 'object') {
      const time = pageLimit.stateAt - LONGEST_DEPLOYMENT
      if (at >= time || !showsStateAt(time, history)) continue
    }
    const hasOutboxOrConsumer = [...stack.resources, ...changes].some(marksOutboxOrConsumer)
    const needsOlderEvents =
      now - at < RECENT ||
      (hasOutboxOrConsumer && (pageCount < USUAL_PAGES || lacksEarlierState(changes, now)))
    if (!needsOlderEvents || pageCount >= MAX_PAGES[typeof pageLimit === 'object' ? 'usual' : pageLimit])
      return { ...history, cutAt: hasOutboxOrConsumer || needsOlderEvents ? at : undefined }
  }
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

  add({ stackStatus, change }: ParsedEvent, at: number): void {
    if (stackStatus !== undefined) this.#addStatus(stackStatus, at)
    if (change !== undefined) this.changes.push({ ...change, at, deployment: this.#deployment })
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

/**
 * Whether the changes show what each rule, subscriber and function was like at this time, including those that were
 * deleted since. Without that state, a later update would look like the start of a subscription.
 */
function showsStateAt(time: number, { resources, changes }: StackHistory): boolean {
  const isBefore = ({ deployment: { endedAt = time } }: Change): boolean => endedAt < time
  const known = new Set<string>()
  for (const change of changes)
    if (isBefore(change) && !change.status.startsWith('DELETE_') && !isRolledBack(change.deployment))
      known.add(change.logicalId)
  const later = changes.filter((change) => !isBefore(change))
  const firstStatus = new Map(later.map(({ logicalId, status }) => [logicalId, status]))
  return [...resources, ...later]
    .filter(({ type }) => SUBSCRIPTION_TYPES.includes(type))
    .every(({ logicalId }) => known.has(logicalId) || firstStatus.get(logicalId) === 'CREATE_COMPLETE')
}

export function isRolledBack({ status = '' }: StackDeployment): boolean {
  return status.includes('ROLLBACK')
}
