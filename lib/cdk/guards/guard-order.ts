// All statements of a classic bus change the same policy. If two changes run at once, one can be lost even though both
// report success. So they must be deployed one at a time.

import { Aspects, type CfnResource, Stack, Stage } from 'aws-cdk-lib'
import { CfnEventBus, CfnEventBusPolicy, type IEventBus } from 'aws-cdk-lib/aws-events'
import { namesBus } from '../consumer-registry.js'
import { deployAfterAll } from '../synth/deploy-after.js'
import { chain, rootStackOf } from '../synth/deployment-order.js'
import { finalProperty, referencedConstruct } from '../synth/final-values.js'
import { isResource, resourcesIn } from '../synth/resource-type.js'
import { checkAtSynth } from '../synth/validation.js'

const busOfGuard = new WeakMap<CfnEventBusPolicy, IEventBus>()

/**
 * Orders the guard among its stack's statements for this bus, including those that the app adds later, and among the
 * guards of nested stacks. The order of separate stacks is only checked, because a dependency between them also makes
 * the CDK deploy and destroy them together.
 */
export function deployInTurn(guard: CfnEventBusPolicy, eventBus: IEventBus): void {
  const elsewhere = resourcesIn(guard.node.root, CfnEventBusPolicy).filter(
    (other) => busOfGuard.has(other) && other.stack !== guard.stack && Stage.of(other) === Stage.of(guard),
  )
  busOfGuard.set(guard, eventBus)
  Aspects.of(guard).add({ visit: () => chain(statementsOnSameBus(guard)) })
  for (const other of elsewhere) {
    const pair = inOneTemplate(guard, other)
    if (pair !== undefined) deployAfterAll(pair[0], () => (guardSameBus(guard, other) ? [pair[1]] : []))
  }
  checkAtSynth(guard, () => {
    const stacks = elsewhere.filter((other) => guardSameBus(guard, other)).map(rootStackOf)
    return [...new Set(stacks)].flatMap((other) => validateOrder(rootStackOf(guard), other))
  })
}

function guardSameBus(...guards: [CfnEventBusPolicy, CfnEventBusPolicy]): boolean {
  const [one, other] = guards.map((guard) => busOfGuard.get(guard))
  return one !== undefined && other !== undefined && (namesBus(one, other) || namesBus(other, one))
}

/** The resources that stand for the two in the innermost stack that contains both, if there is one. */
function inOneTemplate(one: CfnResource, other: CfnResource): [CfnResource, CfnResource] | undefined {
  for (const mine of withNestedStacks(one))
    for (const theirs of withNestedStacks(other)) if (mine.stack === theirs.stack) return [mine, theirs]
  return undefined
}

/** The resource, and then the resource of each nested stack around it. */
function withNestedStacks(resource: CfnResource): CfnResource[] {
  const outer = resource.stack.nestedStackResource
  return [resource, ...(outer === undefined ? [] : withNestedStacks(outer))]
}

function validateOrder(stack: Stack, other: Stack): string[] {
  if (deploysWith(stack, other) || deploysWith(other, stack)) return []
  return [
    `Expected an order between the stacks '${stack.node.path}' and '${other.node.path}', which guard the same bus. ` +
      "If they deploy at the same time, one outbox's Deny statement can be lost without an error. " +
      'Make one depend on the other: `later.addStackDependency(earlier)`. ' +
      'If they are for different accounts or Regions, set their `env` instead.',
  ]
}

/** Whether `earlier` is the stack itself, or is deployed before it. A validation also sees what references add. */
function deploysWith(stack: Stack, earlier: Stack): boolean {
  const reached = new Set([stack])
  // The loop also visits what it adds.
  for (const { dependencies } of reached) for (const next of dependencies) reached.add(next)
  return reached.has(earlier)
}

/**
 * Returns the stack's statements for the same bus. Guards come first, so that the bus is guarded before other
 * statements allow access to it.
 */
function statementsOnSameBus(guard: CfnEventBusPolicy): CfnEventBusPolicy[] {
  const stack = Stack.of(guard)
  return resourcesIn(stack, CfnEventBusPolicy)
    .filter((policy) => Stack.of(policy) === stack && busName(policy) === busName(guard))
    .sort((one, other) => Number(busOfGuard.has(other)) - Number(busOfGuard.has(one)))
}

/** Returns the same value whether the policy refers to the bus directly or the bus was imported by name. */
function busName(policy: CfnEventBusPolicy): string {
  const bus = referencedConstruct(policy.eventBusName)
  const name = isResource(bus, CfnEventBus)
    ? finalProperty(bus, 'name')
    : finalProperty(policy, 'eventBusName')
  return JSON.stringify(name ?? 'default')
}
