// The CDK gives a stack an output for each value that another stack uses. This counts them before it does.

import {
  CfnElement,
  CfnOutput,
  DefaultTokenResolver,
  type IPostProcessor,
  type IResolvable,
  type IResolveContext,
  Reference,
  Stack,
  Stage,
  StringConcat,
  Tokenization,
} from 'aws-cdk-lib'
import type { IConstruct } from 'constructs'
import { member } from './final-values.js'

/** https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cloudformation-limits.html */
export const MAX_OUTPUTS = 200

/** Every construct that the CDK synthesises together with this one. */
export function constructsBeside(construct: IConstruct): IConstruct[] {
  const stage = Stage.of(construct)
  return (stage ?? construct.node.root).node.findAll().filter((each) => Stage.of(each) === stage)
}

/** The stacks that need an output if `user` refers to `target`: its own, and those that it is nested in. */
export function exportingStacks(target: IConstruct, user: IConstruct): Stack[] {
  if (Stack.of(target).environment !== Stack.of(user).environment) return []
  const aroundUser = stacksAround(Stack.of(user))
  return stacksAround(Stack.of(target)).filter((stack) => !aroundUser.includes(stack))
}

function stacksAround(stack: Stack | undefined): Stack[] {
  return stack === undefined ? [] : [stack, ...stacksAround(stack.nestedStackParent)]
}

export function outputsOf(stack: Stack): CfnOutput[] {
  return stack.node
    .findAll()
    .filter((construct) => construct instanceof CfnOutput)
    .filter((output) => output.stack === stack)
}

/**
 * How many outputs the stack will have. It never counts too many, so a stack that was deployed is never too full.
 * This resolves the other stacks, so call it only once the CDK does that, too, and before it adds its outputs.
 */
export function expectedOutputs(stack: Stack): number {
  const outputs = outputsOf(stack)
  // `exportValue` creates the same output as an import does.
  const exported = outputs.filter((output) => output.node.scope?.node.id === 'Exports')
  const imported = constructsBeside(stack)
    .filter((construct) => CfnElement.isCfnElement(construct))
    .filter((element) => exportingStacks(stack, element).includes(stack))
    .flatMap((element) => referencesOf(element))
    .filter(({ target }) => stacksAround(Stack.of(target)).includes(stack))
  const values = [...exported.flatMap((output) => referencesOf(output)), ...imported].map(
    ({ target, displayName }) => `${target.node.path} ${displayName}`,
  )
  return outputs.length - exported.length + new Set(values).size
}

/** The CDK has no public way to see what an element refers to. */
function referencesOf(element: CfnElement): Reference[] {
  const resolver = new ReferenceCollector(new StringConcat())
  try {
    const rendered: unknown = Reflect.apply(
      member(element, '_toCloudFormation') as () => unknown,
      element,
      [],
    )
    Tokenization.resolve(rendered, { scope: element, resolver, preparing: true })
  } catch (error) {
    // The CDK skips an invalid resource here, too, and reports it later.
    if (member(error, 'type') !== 'CfnSynthesisError') throw error
  }
  return resolver.references
}

class ReferenceCollector extends DefaultTokenResolver {
  readonly references: Reference[] = []

  override resolveToken(
    token: IResolvable,
    context: IResolveContext,
    postProcessor: IPostProcessor,
  ): unknown {
    if (Reference.isReference(token)) this.references.push(token)
    return super.resolveToken(token, context, postProcessor)
  }
}
