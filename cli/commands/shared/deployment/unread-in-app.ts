// Decides which of the consumers and stacks that could not be read leave a check of the outbox's app unfinished.

import { ignoreDenials } from '../../denied-reads.js'
import { isDenied } from '../../errors.js'
import { isInApp } from './app-stacks.js'
import type { Deployment } from './deployment.js'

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
  deployment: Deployment,
  parts: readonly UnreadPart[],
): Promise<string[]> {
  const names = new Set<string>()
  for (const { name, stack, routeIds = [], cause } of parts) {
    // Another app may have granted access, so only a denial excuses its stack.
    const counts = async (id: string | undefined): Promise<boolean> =>
      id !== undefined && (!isDenied(cause) || (await isInApp(deployment, { stack: id })))
    if (await counts(stack)) names.add(name)
    // After a failed look-up, the route may be the app's.
    for (const id of routeIds)
      if ((await ignoreDenials(() => deployment.owningStack(id).then(counts)).catch(() => undefined)) ?? true)
        names.add(name)
  }
  return [...names]
}
