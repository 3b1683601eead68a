// An upgrade must not push a stack that fitted over CloudFormation's limit. So the resources that releases up to 0.4.0 added
// to existing apps give way: they are left out when the stack has no room for them.

import { CfnElement, CfnResource, Stack } from 'aws-cdk-lib'
import { ConstructOrder, type IConstruct } from 'constructs'
import { OutboxError } from '../../errors.js'
import { beforeTemplate, renderStack, type Template } from '../synth/cdk-internals.js'
import { member } from '../synth/final-values.js'
import { addWarnings, type Warning } from '../synth/validation.js'

/** https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cloudformation-limits.html */
const MAX_RESOURCES = 500
const LIMIT_KEY = '@aws-cdk/core:stackResourceLimit'

/** What the app loses with each kind. The first kind goes first. */
const LOSSES = {
  placeholder:
    "Without its placeholder queue, SQS's console cannot move messages out of a consumer's undelivered queue, so replay those events instead.",
  newDeadLetters: 'Without its alarm for new dead letters, you hear of none while an older one waits.',
  stalled: 'Without `consumer-stalled`, a stopped consumer lets its events expire and notifies nobody.',
  heartbeatTarget:
    'Without its queue, AWS may not count the heartbeats, and the alarm `no-heartbeat` would then stay on.',
} as const

type Kind = keyof typeof LOSSES

/** An app acknowledges `resourceLimit` when it loses an empty queue. That must not hide a later loss of an alarm. */
const OWN_WARNINGS: Readonly<Record<Exclude<Kind, 'placeholder'>, string>> = {
  newDeadLetters: 'newDeadLettersAlarmLeftOut',
  stalled: 'stalledAlarmLeftOut',
  heartbeatTarget: 'heartbeatQueueLeftOut',
}

/** One of our resources that refers to the construct, but can do without it. */
interface User {
  readonly resource: CfnResource
  /** Removes the reference. */
  readonly release: () => void
}

interface Dispensable {
  readonly construct: IConstruct
  readonly kind: Kind
  readonly user?: User
  readonly sibling?: IConstruct
}

interface Room {
  readonly dispensable: Dispensable[]
  /** How many resources the stack had when it was last checked. */
  checked?: number
}

const rooms = new WeakMap<Stack, Room>()

/**
 * Leaves the construct out, with a warning, if its stack would otherwise have too many resources. It stays if anything
 * but `user` refers to it. Never pass a construct that holds data.
 *
 * @param sibling an alarm that always stays. An app may list all our alarms in a composite alarm or a dashboard. Such a
 * list does not keep the construct: it names the sibling twice instead, which means what it meant before.
 */
export function giveWay(construct: IConstruct, kind: Kind, user?: User, sibling?: IConstruct): void {
  const stack = Stack.of(construct)
  const room = rooms.get(stack) ?? { dispensable: [] }
  rooms.set(stack, room)
  // The newest goes first, so that a new consumer takes nothing from older ones while it has something to give.
  room.dispensable.unshift({ construct, kind, user, sibling })
  // Only then is the count final.
  beforeTemplate(construct, 'GiveWay', () => {
    if (resourcesOf(stack).length === room.checked) return
    makeRoom(stack, room.dispensable)
    room.checked = resourcesOf(stack).length
  })
}

const usersElsewhere = new WeakMap<IConstruct, Set<CfnElement>>()
const standIns = new WeakMap<IConstruct, IConstruct>()

/** Records that another stack names the construct as plain text, which its own stack's template does not show. */
export function noteUserElsewhere(construct: IConstruct, user: IConstruct): void {
  if (CfnElement.isCfnElement(user))
    usersElsewhere.set(construct, (usersElsewhere.get(construct) ?? new Set()).add(user))
}

/** The construct's sibling if it was left out, and otherwise the construct itself. */
export function standInFor(construct: IConstruct): IConstruct {
  return standIns.get(construct) ?? construct
}

function makeRoom(stack: Stack, all: readonly Dispensable[]): void {
  const limit = resourceLimit(stack)
  if (resourcesOf(stack).length <= limit) return
  const template = renderStack(stack)
  const count = (): number => Object.keys(template.Resources).length
  const wanted = count()
  const leftOut: Dispensable[] = []
  const pinned: Pinned[] = []
  const candidates = Object.keys(LOSSES).flatMap((kind) => all.filter((each) => each.kind === kind))
  for (const candidate of candidates) {
    if (count() <= limit) break
    const ids = resourcesOf(candidate.construct).map((resource) => stack.resolve(resource.logicalId))
    if (!ids.some((id) => id in template.Resources)) continue
    const userId = stack.resolve(candidate.user?.resource.logicalId)
    const usedBy =
      firstUser(template, ids, [userId, ...listsOf(template, candidate.sibling)]) ??
      firstUserElsewhere(template, candidate)
    if (usedBy !== undefined) {
      pinned.push({ construct: candidate.construct, usedBy })
      continue
    }
    for (const id of ids) delete template.Resources[id]
    leftOut.push(candidate)
  }
  if (count() > limit && pinned.length > 0) refuse(stack, pinnedText(stack, count(), limit, pinned))
  if (leftOut.length === 0) return
  remove(stack, leftOut)
  addWarnings(stack, [leftOutWarning(wanted, limit, leftOut), ...ownWarnings(leftOut)])
}

/** It would give way, but the app refers to it. */
interface Pinned {
  readonly construct: IConstruct
  /** A logical ID, or a path in another stack. */
  readonly usedBy: string
}

/** The CDK is about to fail, without saying what would help. An app that has turned that off only gets a warning. */
function refuse(stack: Stack, text: string): void {
  if (String(stack.node.tryGetContext(LIMIT_KEY)) !== '0')
    throw new OutboxError('INVALID_CONFIGURATION', text, { path: stack.node.path })
  addWarnings(stack, [{ id: 'resourceLimit', text }])
}

/** The app can set the CDK's limit. 0 only turns the CDK's check off, and not CloudFormation's. */
function resourceLimit(stack: Stack): number {
  return Number(stack.node.tryGetContext(LIMIT_KEY)) || MAX_RESOURCES
}

/** Those of nested stacks don't count. */
function resourcesOf(scope: IConstruct): CfnResource[] {
  const stack = Stack.of(scope)
  return scope.node
    .findAll()
    .filter((construct) => CfnResource.isCfnResource(construct))
    .filter((resource) => resource.stack === stack)
}

/** The logical ID of what refers to one of `ids`. A dependency is not a reference: it only sets the order of the deployment. */
function firstUser(
  { Resources, Outputs, ...sections }: Template,
  ids: readonly string[],
  ignored: readonly (string | undefined)[],
): string | undefined {
  return [Resources, Outputs ?? {}, sections]
    .flatMap((section) => Object.entries<object>(section))
    .filter(([id]) => !ids.includes(id) && !ignored.includes(id))
    .find(([, element]) => {
      const text = JSON.stringify({ ...element, DependsOn: undefined })
      return ids.some((id) => text.includes(id))
    })?.[0]
}

const LISTS_OF_ALARMS: readonly unknown[] = ['AWS::CloudWatch::CompositeAlarm', 'AWS::CloudWatch::Dashboard']

/** The logical IDs of the composite alarms and dashboards that have this alarm. */
function listsOf({ Resources }: Template, alarm: IConstruct | undefined): string[] {
  if (alarm === undefined) return []
  return Object.entries(Resources)
    .filter(([, resource]) => LISTS_OF_ALARMS.includes(member(resource, 'Type')))
    .filter(([, list]) => JSON.stringify(member(list, 'Properties')).includes(logicalIdOf(alarm)))
    .map(([id]) => id)
}

/** A list in another stack can name the sibling instead, if it imports that one too and its template is not written yet. */
function firstUserElsewhere(
  { Outputs = {} }: Template,
  { construct, sibling }: Dispensable,
): string | undefined {
  const users = [...(usersElsewhere.get(construct) ?? [])]
  if (users.length === 0) return undefined
  const hasSibling = sibling !== undefined && JSON.stringify(Outputs).includes(logicalIdOf(sibling))
  const order = construct.node.root.node.findAll(ConstructOrder.POSTORDER)
  const canDoWithout = (user: CfnElement): boolean =>
    hasSibling &&
    LISTS_OF_ALARMS.includes(member(user, 'cfnResourceType')) &&
    order.indexOf(user.stack) > order.indexOf(Stack.of(construct))
  return users.find((user) => !canDoWithout(user))?.node.path
}

function mainResourceOf(construct: IConstruct): CfnResource {
  return construct.node.defaultChild as CfnResource
}

function logicalIdOf(construct: IConstruct): string {
  return Stack.of(construct).resolve(mainResourceOf(construct).logicalId)
}

function remove(stack: Stack, leftOut: readonly Dispensable[]): void {
  const gone = new Set<IConstruct>(leftOut.flatMap(({ construct }) => resourcesOf(construct)))
  for (const resource of resourcesOf(stack))
    for (const dependency of resource.obtainDependencies())
      if (CfnResource.isCfnResource(dependency) && gone.has(dependency))
        removeDependency(resource, dependency)
  for (const { construct, user, sibling } of leftOut) {
    user?.release()
    if (sibling !== undefined) {
      mainResourceOf(construct).overrideLogicalId(logicalIdOf(sibling))
      standIns.set(construct, sibling)
    }
    construct.node.scope?.node.tryRemoveChild(construct.node.id)
  }
}

/** The oldest CDK that we support has only the second method, and newer ones deprecate it. */
function removeDependency(resource: CfnResource, dependency: CfnResource): void {
  if (typeof resource.removeResourceDependency === 'function') resource.removeResourceDependency(dependency)
  else resource.removeDependency(dependency)
}

function leftOutWarning(wanted: number, limit: number, leftOut: readonly Dispensable[]): Warning {
  return {
    id: 'resourceLimit',
    text: `This stack would have ${wanted} resources, and the limit is ${limit}. ${lossText(leftOut)}`,
  }
}

function ownWarnings(leftOut: readonly Dispensable[]): Warning[] {
  return Object.entries(OWN_WARNINGS).flatMap(([kind, id]) => {
    const lost = leftOut.filter((each) => each.kind === kind)
    return lost.length === 0
      ? []
      : [{ id, text: `This stack is too full for all its monitoring. ${lossText(lost)}` }]
  })
}

function lossText(leftOut: readonly Dispensable[]): string {
  const paths = leftOut.map(({ construct }) => `'${construct.node.path}'`).join(', ')
  const losses = [...new Set(leftOut.map(({ kind }) => LOSSES[kind]))].join(' ')
  return `These are left out: ${paths}. ${losses} To make room, move some of your other resources to another stack, and create new consumers there.`
}

function pinnedText(stack: Stack, count: number, limit: number, pinned: readonly Pinned[]): string {
  const paths = pinned
    .map(({ construct, usedBy }) => `'${construct.node.path}' (used by ${usedBy})`)
    .join(', ')
  const ids = [...new Set(pinned.map(({ construct }) => `'${construct.node.id}'`))].join(' or ')
  return `Number of resources in stack '${stack.node.path}': ${count} is greater than allowed maximum of ${limit}. These would make room, but your app refers to them: ${paths}. If a loop or an aspect finds them, make it skip constructs whose \`node.id\` is ${ids}. They hold none of your data. Otherwise, move some of your other resources to another stack.`
}
