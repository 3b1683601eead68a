// The stacks of the outbox's own app: the outbox's stack with its parents, the stacks that the outbox names, and all that
// are nested in those.

import type { OutboxResources } from '../aws/find-outbox.js'
import type { StackContents } from '../aws/stack-contents.js'
import { parseNamedStacks } from './named-stacks.js'
import { parseStackName } from './stack-history.js'

interface StackReader {
  readonly outbox?: OutboxResources
  readonly stack: (name: string) => Promise<StackContents>
  readonly owningStack: (physicalId: string) => Promise<string | undefined>
}

interface AppStacks {
  readonly listed: readonly StackContents[]
  /** The names of the stacks that could not be listed. */
  readonly unlisted: readonly string[]
}

/** A stack that cannot be listed has no function. Never throws. */
export async function isFunctionInApp(reader: StackReader, functionName: string = ''): Promise<boolean> {
  const { listed } = await listAppStacks(reader)
  return listed.some((stack) => stack.physicalIds('AWS::Lambda::Function').includes(functionName))
}

/** Never throws. Lists one stack at a time, because CloudFormation throttles early. */
export async function listAppStacks(reader: StackReader): Promise<AppStacks> {
  const [listed, unlisted]: [StackContents[], string[]] = [[], []]
  for (const name of await findOuterStacks(reader))
    try {
      const root = await reader.stack(name)
      const { stacks, denied } = await root.nested()
      listed.push(root, ...stacks)
      unlisted.push(...denied)
    } catch {
      unlisted.push(name)
    }
  return { listed, unlisted }
}

async function findOuterStacks({ outbox, owningStack }: StackReader): Promise<Set<string>> {
  if (outbox?.stack === undefined) return new Set()
  const parents: string[] = []
  let child = outbox.sweeperFunctionName
  while (child !== undefined) {
    child = await owningStack(child).catch(() => undefined)
    if (child === undefined || parents.includes(parseStackName(child))) break
    parents.push(parseStackName(child))
  }
  return new Set([parseStackName(outbox.stack), ...parents, ...parseNamedStacks(outbox).names])
}
