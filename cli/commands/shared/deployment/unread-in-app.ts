// Decides by stack which of the consumers that could not be read belong to the outbox's app.
//
// The app's stacks are those that the outbox names, those whose events the role may read, and their nested stacks. A stack
// grants that right itself, so it counts even if it was deployed after the outbox's.

import { isDenied } from '../../errors.js'
import type { Deployment } from './deployment.js'
import { parseNamedStacks } from './named-stacks.js'
import type { StackHistories } from './stack-histories.js'
import { parseStackName } from './stack-history.js'

/** A consumer or a stack that could not be read. */
export interface UnreadPart {
  readonly name: string
  readonly stack?: string
  /** The physical IDs of the consumer's rules and subscribers, which lead to its stack if that is not known. */
  readonly routeIds?: readonly string[]
  readonly cause: unknown
}

/** Never throws. Asks for one stack at a time, because CloudFormation throttles early. @returns the names */
export async function findUnreadInApp(
  { outbox, owningStack }: Pick<Deployment, 'outbox' | 'owningStack'>,
  stacks: Pick<StackHistories, 'histories' | 'isWithin'>,
  parts: readonly UnreadPart[],
): Promise<string[]> {
  const appStacks = [...parseNamedStacks(outbox).names, ...stacks.histories.map(({ name }) => name)]
  const names = new Set<string>()
  for (const { name, stack, routeIds = [], cause } of parts) {
    // Only a denial shows that the role may not read a stack.
    const isAppStack = (id: string | undefined): boolean =>
      id !== undefined &&
      (!isDenied(cause) || appStacks.some((outer) => stacks.isWithin(parseStackName(id), outer)))
    if (isAppStack(stack)) names.add(name)
    // After a failed look-up, the route may be the app's.
    for (const id of routeIds) if (await owningStack(id).then(isAppStack, () => true)) names.add(name)
  }
  return [...names]
}
