// Other commands find a consumer of only unlisted sources through its stack, so a printed command must name that stack.

import { ignoreDenials } from '../denied-reads.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import type { Account } from '../shared/deployment/deployment.js'
import { parseStackName } from '../shared/deployment/stack-history.js'
import { shellWord } from '../text.js'

/** Null if the stack cannot be found. Never throws. */
export async function findConsumerStack(
  { owningStack }: Account,
  { functionName }: Pick<Consumer, 'functionName'>,
): Promise<string | null> {
  const stackId =
    functionName && (await ignoreDenials(() => owningStack(functionName)).catch(() => undefined))
  return stackId ? parseStackName(stackId) : null
}

export function formatConsumerFlags(name: string, stack: string | null): string {
  return `--consumer ${shellWord(name)} --consumer-stack ${stack ?? '<name>'}`
}
