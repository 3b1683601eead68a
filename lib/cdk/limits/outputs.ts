// A value that another stack uses takes an output, and a parameter if it goes into a nested stack. This counts them before
// the CDK adds them. It must never count too many, or a stack that was deployed would seem too full.

import { CfnElement, CfnOutput, CfnParameter, Reference, Stack } from 'aws-cdk-lib'
import type { IConstruct } from 'constructs'
import { isFromExportValue, resolveElement } from '../synth/cdk-internals.js'
import { once, oncePerStage } from '../synth/finished-app.js'
import { TokenCollector } from '../synth/token-collector.js'

/** https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cloudformation-limits.html */
export const MAX_OUTPUTS = 200
const MAX_PARAMETERS = 200

/**
 * Whether a reference from `user` to `target` passes through a stack that will have too many outputs or parameters.
 * This resolves the other stacks, so call it only once the CDK does that, too, and before it adds its outputs.
 */
export function crossesFullStack(target: IConstruct, user: IConstruct): boolean {
  return (
    exportingStacks(target, user).some((stack) => expectedOutputs(stack) > MAX_OUTPUTS) ||
    receivingStacks(target, user).some((stack) => expectedParameters(stack) > MAX_PARAMETERS)
  )
}

/** The stacks that need an output if `user` refers to `target`: its own, and those that it is nested in. */
export function exportingStacks(target: IConstruct, user: IConstruct): Stack[] {
  if (Stack.of(target).environment !== Stack.of(user).environment) return []
  const aroundUser = stacksAround(Stack.of(user))
  return stacksAround(Stack.of(target)).filter((stack) => !aroundUser.includes(stack))
}

/** The nested stacks that need a parameter. They need none to import from another top-level stack. */
function receivingStacks(target: IConstruct, user: IConstruct): Stack[] {
  const aroundUser = stacksAround(Stack.of(user))
  const aroundTarget = stacksAround(Stack.of(target))
  if (aroundUser.at(-1) !== aroundTarget.at(-1)) return []
  return aroundUser.filter((stack) => !aroundTarget.includes(stack))
}

function stacksAround(stack: Stack | undefined): Stack[] {
  return stack === undefined ? [] : [stack, ...stacksAround(stack.nestedStackParent)]
}

export function outputsOf(stack: Stack): CfnOutput[] {
  return elementsOf(stack).filter((element) => element instanceof CfnOutput)
}

/** Those of nested stacks don't count. */
function elementsOf(stack: Stack): CfnElement[] {
  return stack.node
    .findAll()
    .filter((construct) => CfnElement.isCfnElement(construct))
    .filter((element) => element.stack === stack)
}

const expectedOutputs = once((stack: Stack): number => {
  const needed = valuesThrough(stack, exportingStacks)
  for (const output of stack.node.findAll().filter((construct) => construct instanceof CfnOutput))
    for (const reference of referencesOf(output))
      if (isFromExportValue(output, reference.target)) needed.delete(keyOf(reference))
  return outputsOf(stack).length + needed.size
})

const expectedParameters = once((stack: Stack): number => {
  const own = elementsOf(stack).filter((element) => element instanceof CfnParameter)
  return own.length + valuesThrough(stack, receivingStacks).size
})

/** The values whose `route` from one stack to another includes this one. */
function valuesThrough(stack: Stack, route: (target: IConstruct, user: IConstruct) => Stack[]): Set<string> {
  const references = stacksBeside(stack)
    // This spares resolving a stack that cannot matter.
    .filter(
      (user) => route(stack, user).includes(stack) || (stack.nested && stacksAround(user).includes(stack)),
    )
    .flatMap((user) => foreignReferences(user).filter(({ target }) => route(target, user).includes(stack)))
  return new Set(references.map(keyOf))
}

const stacksBeside = oncePerStage((all) => all.filter((construct) => Stack.isStack(construct)))

const foreignReferences = once((stack: Stack): Reference[] =>
  [...new Set(elementsOf(stack).flatMap(referencesOf))].filter(({ target }) => Stack.of(target) !== stack),
)

function keyOf({ target, displayName }: Reference): string {
  return `${target.node.path} ${displayName}`
}

function referencesOf(element: CfnElement): Reference[] {
  const resolver = new TokenCollector()
  resolveElement(element, resolver)
  return resolver.tokens.filter(Reference.isReference)
}
