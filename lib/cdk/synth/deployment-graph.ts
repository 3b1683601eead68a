// What waits for what when a stage is deployed. The CDK works that out too, but only once the templates of nested stacks
// can no longer change, and it does not look for cycles within a stack.

import { CfnElement, CfnResource, Stack } from 'aws-cdk-lib'
import type { IConstruct } from 'constructs'
import { referencesOf } from './cdk-internals.js'
import { constructsIn } from './finished-app.js'

export class DeploymentGraph {
  readonly #earlier = new Map<IConstruct, Set<IConstruct>>()

  /** Call it from `beforeReferences`. It leaves out the references for which `isOpen` is true. */
  constructor(stage: IConstruct, isOpen: (user: IConstruct, target: IConstruct) => boolean) {
    const all = constructsIn(stage)
    for (const user of all.filter((construct) => CfnElement.isCfnElement(construct))) {
      for (const target of referencesOf(user)) if (!isOpen(user, target)) this.add(user, target)
      if (CfnResource.isCfnResource(user))
        for (const target of user.obtainDependencies()) this.add(user, target)
    }
    // Last, because resolving a value can add a dependency.
    for (const stack of all.filter((construct) => Stack.isStack(construct)))
      for (const earlier of stack.dependencies) this.add(stack, earlier)
  }

  add(later: IConstruct, earlier: IConstruct): void {
    const [from, to] = sideBySide(later, earlier)
    if (from !== undefined && to !== undefined)
      this.#earlier.set(from, (this.#earlier.get(from) ?? new Set()).add(to))
  }

  waitsFor(later: IConstruct, earlier: IConstruct): boolean {
    const [from, to] = sideBySide(later, earlier)
    if (from === undefined || to === undefined) return false
    const reached = new Set([from])
    // The loop also visits what it adds.
    for (const one of reached) for (const next of this.#earlier.get(one) ?? []) reached.add(next)
    return reached.has(to)
  }
}

/** A stack is deployed as a whole. So two constructs are ordered as two resources of one template, or as two outermost stacks. */
function sideBySide(one: IConstruct, other: IConstruct): (IConstruct | undefined)[] {
  const [mine, theirs] = [pathTo(one), pathTo(other)]
  const fork = mine.findIndex((step, index) => step !== theirs[index])
  return [mine[fork], theirs[fork]]
}

/** The outermost stack, the resource of each nested stack on the way, and the construct. */
function pathTo(construct: IConstruct): IConstruct[] {
  const stack = Stack.of(construct)
  const outer = stack.nestedStackResource === undefined ? [stack] : pathTo(stack.nestedStackResource)
  return construct === stack ? outer : [...outer, construct]
}
