// Finds what deployments have left behind, from the stacks' events. There are two kinds of evidence: resources that
// CloudFormation retained (`retained.ts`), and values that the functions' variables once had (`former-names.ts`). A
// retained resource that is in use again is not a leftover. `contents.ts` counts what each leftover holds.

import { ENVIRONMENT } from '../../../../lib/environment.js'
import { ignoreDenials } from '../../denied-reads.js'
import { CliError } from '../../errors.js'
import { findOwningStack, isNoStack } from '../aws/stack-contents.js'
import type { Consumer } from '../deployment/consumer.js'
import { queueName } from '../deployment/consumer-queue.js'
import type { Deployment } from '../deployment/deployment.js'
import type { ConsumerRoute } from '../deployment/routes.js'
import {
  type HistoryOptions,
  NESTED_STACK,
  parseStackName,
  type StackHistory,
} from '../deployment/stack-history.js'
import type { Unsearched } from '../deployment/stacks-to-search.js'
import { findFormerInboxes, findFormerSources, findFormerTables, type Renamed } from './former-names.js'
import { KINDS, type Leftover } from './leftover.js'
import { findRetained } from './retained.js'

export interface LeftoverSearch extends HistoryOptions {
  readonly deployment: Deployment
  /** Today's consumers. One that cannot be read has only a route. */
  readonly routes: readonly ConsumerRoute[]
  readonly consumers: readonly Consumer[]
  /** The stacks that the user named. */
  readonly options: { readonly stack?: string; readonly consumerStack?: string }
  readonly renamed?: Renamed
}

interface UnreadStack extends Unsearched {
  /** Set if only its parent led to it. No grant covers a nested stack that has no consumer. */
  readonly isNested?: true
}

export interface FoundLeftovers {
  /** In the order in which to recover them. They may be empty or deleted. */
  readonly leftovers: readonly Leftover[]
  /** The names of the resources that the searched stacks, the outbox and its consumers have now. A former table can be one. */
  readonly inUse: ReadonlySet<string>
  readonly stacks: readonly string[]
  /** What could not be searched, such as `stack Shop`. */
  readonly unread: readonly UnreadStack[]
  /** Set if older events were not read. Milliseconds since the epoch. */
  readonly cutAt?: number
}

/**
 * Searches the outbox's stack, the named ones, those of today's consumers, and all stacks that are or were nested in them.
 *
 * @throws CliError when the outbox's stack is not known
 */
export async function findLeftovers(search: LeftoverSearch): Promise<FoundLeftovers> {
  const {
    deployment: { outbox },
    routes,
    consumers,
  } = search
  const { histories, unread } = await readHistories(search)
  const inUse = listNamesInUse(histories, search)
  const tables = findFormerTables(histories, outbox)
  const all = [
    ...histories
      .flatMap((history) => findRetained(history, outbox, routes))
      .filter(({ name }) => !inUse.has(name) && !tables.some((table) => table.name === name)),
    ...tables,
    ...findFormerInboxes(histories, consumers, search.renamed),
    ...findFormerSources(histories, outbox),
  ].sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind) || a.leftAt - b.leftAt)
  const cuts = histories.flatMap(({ cutAt }) => cutAt ?? [])
  return {
    // A resource that was imported again can be retained twice.
    leftovers: [...new Map(all.map((one) => [`${one.name} ${one.inboxes && one.consumer}`, one])).values()],
    inUse,
    stacks: histories.map(({ name }) => name),
    unread,
    cutAt: cuts.length === 0 ? undefined : Math.max(...cuts),
  }
}

function listNamesInUse(
  histories: readonly StackHistory[],
  { deployment: { outbox }, routes, consumers }: LeftoverSearch,
): Set<string> {
  return new Set(
    [
      ...histories.flatMap(({ resources }) => resources.map(({ physicalId }) => physicalId)),
      ...routes.flatMap(({ queueArn, undeliveredArns }) => [queueArn, ...undeliveredArns]),
      ...consumers.flatMap(({ queueUrl, deadLetterQueueUrl, bucket }) => [
        queueUrl,
        deadLetterQueueUrl,
        bucket,
      ]),
      outbox.tableName,
      outbox.environment[ENVIRONMENT.archiveBucket],
    ].flatMap((id) => (id === undefined ? [] : queueName(id))),
  )
}

/** Reads one stack at a time, because CloudFormation throttles early. */
async function readHistories(
  search: LeftoverSearch,
): Promise<{ histories: StackHistory[]; unread: FoundLeftovers['unread'] }> {
  const { deployment, consumers, options } = search
  const { clients, outbox } = deployment
  if (outbox.stack === undefined) throw new CliError("Cannot find the stack's events. Use --stack <name>")
  const histories: StackHistory[] = []
  const unread: UnreadStack[] = []
  const tried = new Set<string>()
  const read = async (stack: string | undefined, isNested?: true): Promise<void> => {
    if (stack === undefined || tried.has(parseStackName(stack))) return
    tried.add(parseStackName(stack))
    // No grant covers a nested stack without a consumer.
    const history = await ignoreDenials(() => deployment.history(stack, search), isNested === true).catch(
      (error: unknown) => {
        // CloudFormation forgets a stack 90 days after its deletion.
        if (!isNested || !isNoStack(error))
          unread.push({ place: `stack ${parseStackName(stack)}`, stack, error, isNested })
      },
    )
    if (history === undefined) return
    histories.push(history)
    for (const { type, physicalId } of [...history.resources, ...history.changes])
      if (type === NESTED_STACK) await read(physicalId, true)
  }
  for (const stack of [outbox.stack, options.stack, options.consumerStack]) await read(stack)
  // Without the outbox's own stack, every consumer would seem to be in another one.
  for (const { name, functionName } of histories.length === 0 ? [] : consumers) {
    const isKnown = histories.some(({ resources }) =>
      resources.some(({ physicalId }) => physicalId === functionName),
    )
    if (isKnown || functionName === undefined) continue
    try {
      await read(await findOwningStack(clients, functionName))
    } catch (error) {
      unread.push({ place: `the stack of ${name}`, error })
    }
  }
  return { histories, unread }
}
