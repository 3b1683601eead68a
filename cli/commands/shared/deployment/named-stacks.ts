// Reads what `nameConsumerStacks` has put into the sweeper's variables.

import { ENVIRONMENT } from '../../../../lib/environment.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { parseStackName, type StackHistory } from './stack-history.js'

type Outbox = Pick<OutboxResources, 'environment' | 'stack'>

interface ReadStacks {
  readonly histories: readonly StackHistory[]
  isWithin(stack: string, outer: string): boolean
}

/** The other stacks of the outbox's app that have a consumer. `unnamed` counts those whose names did not fit. */
export function parseNamedStacks({ environment }: Outbox): { names: string[]; unnamed: number } {
  const entries = environment[ENVIRONMENT.consumerStacks]?.split(',') ?? []
  const count = entries.find((entry) => entry.startsWith('+'))
  return { names: entries.filter((entry) => entry !== count), unnamed: Number(count ?? 0) }
}

/** How many of the unnamed stacks are surely not among those that were read. */
export function unfoundStacks(outbox: Outbox, stacks: ReadStacks): number {
  const { names, unnamed } = parseNamedStacks(outbox)
  const read = stacks.histories.map(({ name }) => name)
  const others = read
    .filter((name) => !read.some((outer) => outer !== name && stacks.isWithin(name, outer)))
    .filter((name) => !names.includes(name) && !stacks.isWithin(parseStackName(outbox.stack ?? ''), name))
  return Math.max(0, unnamed - others.length)
}
