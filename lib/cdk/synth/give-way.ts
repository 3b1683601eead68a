// A new version must not push a stack that fitted over CloudFormation's limit. So every resource that a version adds to
// existing apps gives way: it is left out when the stack has no room for it.

import { CfnResource, Stack } from 'aws-cdk-lib'
import type { IConstruct } from 'constructs'
import { member } from './final-values.js'
import { type Warning, warnAtSynth } from './validation.js'

/** https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cloudformation-limits.html */
const MAX_RESOURCES = 500

/** What the app loses with each kind. The first kind goes first. */
const LOSSES = {
  placeholder:
    "Without its placeholder queue, SQS's console cannot move messages out of a consumer's undelivered queue, so replay those events instead.",
  alarm: 'An alarm that is left out notifies nobody.',
  heartbeatTarget:
    'Without its queue, AWS may not count the heartbeats, and the alarm `no-heartbeat` would then stay on.',
} as const

type Kind = keyof typeof LOSSES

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
}

const dispensableIn = new WeakMap<Stack, Dispensable[]>()

/**
 * Leaves the construct out, with a warning, if its stack would otherwise have too many resources. It stays if anything
 * but `user` refers to it. Never pass a construct that holds data.
 */
export function giveWay(construct: IConstruct, kind: Kind, user?: User): void {
  const stack = Stack.of(construct)
  const known = dispensableIn.get(stack)
  const all = known ?? []
  // The newest goes first, so that a new consumer takes nothing from older ones while it has something to give.
  all.unshift({ construct, kind, user })
  if (known !== undefined) return
  dispensableIn.set(stack, all)
  // Only now is the count final: the app, its aspects and the CDK have all added their resources.
  warnAtSynth(stack, () => makeRoom(stack, all))
}

function makeRoom(stack: Stack, all: readonly Dispensable[]): Warning[] {
  const limit = resourceLimit(stack)
  if (resourcesOf(stack).length <= limit) return []
  const template = render(stack)
  const wanted = Object.keys(template.Resources).length
  const leftOut: Dispensable[] = []
  const candidates = Object.keys(LOSSES).flatMap((kind) => all.filter((each) => each.kind === kind))
  for (const candidate of candidates) {
    if (Object.keys(template.Resources).length <= limit) break
    const ids = resourcesOf(candidate.construct).map((resource) => stack.resolve(resource.logicalId))
    const userId = stack.resolve(candidate.user?.resource.logicalId)
    if (!ids.some((id) => id in template.Resources) || isReferenced(template, ids, userId)) continue
    for (const id of ids) delete template.Resources[id]
    leftOut.push(candidate)
  }
  if (leftOut.length === 0) return []
  remove(stack, leftOut)
  return [leftOutWarning(wanted, limit, leftOut)]
}

/** The app can set the CDK's limit. 0 only turns the CDK's check off, and not CloudFormation's. */
function resourceLimit(stack: Stack): number {
  return Number(stack.node.tryGetContext('@aws-cdk/core:stackResourceLimit')) || MAX_RESOURCES
}

/** Those of nested stacks don't count. */
function resourcesOf(scope: IConstruct): CfnResource[] {
  const stack = Stack.of(scope)
  return scope.node
    .findAll()
    .filter((construct) => CfnResource.isCfnResource(construct))
    .filter((resource) => resource.stack === stack)
}

interface Template {
  readonly Resources: Record<string, object>
}

/** The CDK has no public way to see which resources it will write, or what refers to them. */
function render(stack: Stack): Template {
  return Reflect.apply(member(stack, '_toCloudFormation') as () => Template, stack, [])
}

/** A dependency is no reference: it only sets the order of the deployment. */
function isReferenced(
  { Resources, ...sections }: Template,
  ids: readonly string[],
  userId?: string,
): boolean {
  const others = Object.entries(Resources).flatMap(([id, resource]) =>
    ids.includes(id) || id === userId ? [] : [{ ...resource, DependsOn: undefined }],
  )
  const text = JSON.stringify([others, sections])
  return ids.some((id) => text.includes(id))
}

function remove(stack: Stack, leftOut: readonly Dispensable[]): void {
  const gone = new Set<IConstruct>(leftOut.flatMap(({ construct }) => resourcesOf(construct)))
  for (const resource of resourcesOf(stack))
    for (const dependency of resource.obtainDependencies())
      if (CfnResource.isCfnResource(dependency) && gone.has(dependency))
        removeDependency(resource, dependency)
  for (const { construct, user } of leftOut) {
    user?.release()
    construct.node.scope?.node.tryRemoveChild(construct.node.id)
  }
}

/** The oldest CDK that we support has only the second method, and newer ones deprecate it. */
function removeDependency(resource: CfnResource, dependency: CfnResource): void {
  if (typeof resource.removeResourceDependency === 'function') resource.removeResourceDependency(dependency)
  else resource.removeDependency(dependency)
}

function leftOutWarning(wanted: number, limit: number, leftOut: readonly Dispensable[]): Warning {
  const paths = leftOut.map(({ construct }) => `'${construct.node.path}'`).join(', ')
  const losses = [...new Set(leftOut.map(({ kind }) => LOSSES[kind]))].join(' ')
  return {
    id: 'resourceLimit',
    text: `This stack would have ${wanted} resources, and the limit is ${limit}. These are left out: ${paths}. ${losses} To make room, move some of your other resources to another stack, and create new consumers there.`,
  }
}
