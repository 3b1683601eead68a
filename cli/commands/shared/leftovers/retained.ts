// Finds which of the resources that CloudFormation retained were an outbox's or a consumer's. The CDK makes a logical ID
// from the construct's path and a hash, so the parts of one construct share a prefix.

import { CONSUMER_MARK, OUTBOX_MARK, PART, pathOf, withoutHash } from '../../../../lib/deployed-names.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { queueName } from '../deployment/consumer-queue.js'
import type { ConsumerRoute } from '../deployment/routes.js'
import { findInnermost } from '../deployment/stack-constructs.js'
import type { Change, Resource, StackHistory } from '../deployment/stack-history.js'
import type { Kind, Leftover } from './leftover.js'

type Route = Pick<ConsumerRoute, 'name' | 'undeliveredArns'>
/** Each part's construct ID, its resource type and its kind. */
type Parts = readonly (readonly [id: string, type: string, kind: Kind])[]

const QUEUE = 'AWS::SQS::Queue'
const BUCKET = 'AWS::S3::Bucket'

const CONSUMER_PARTS: Parts = [
  [PART.deadLetterQueue, QUEUE, 'dead-letter queue'],
  [PART.undeliveredQueue, QUEUE, 'undelivered queue'],
  [PART.undeliveredFifoQueue, QUEUE, 'undelivered queue'],
  [PART.queue, QUEUE, 'queue'],
  [PART.deadLetterBucket, BUCKET, 'bucket'],
]

const OUTBOX_PARTS: Parts = [
  [PART.deadLetterQueue, QUEUE, 'notices'],
  [PART.redriveQueue, QUEUE, 'notices'],
  [PART.busDeadLetterQueue, QUEUE, 'notices'],
  [PART.archive, BUCKET, 'archive'],
  [PART.table, 'AWS::DynamoDB::GlobalTable', 'table'],
]

/** Leaves out the user's own resources, and those of another outbox that the stack still has. */
export function findRetained(
  history: StackHistory,
  outbox: Pick<OutboxResources, 'sweeperFunctionName'>,
  routes: readonly Route[],
): Leftover[] {
  const { changes, resources } = history
  const consumers = listPrefixes([...resources, ...changes], CONSUMER_MARK)
  const outboxes = listPrefixes([...resources, ...changes], OUTBOX_MARK)
  return changes
    .filter(
      (change) => change.status === 'DELETE_SKIPPED' && !belongsToOtherOutbox(change, resources, outbox),
    )
    .flatMap((change): Leftover[] => {
      const { physicalId, deployment, at: retainedAt } = change
      const name = queueName(physicalId)
      const common = {
        name,
        address: physicalId,
        stack: history.name,
        leftAt: deployment.startedAt,
        retainedAt,
      }
      const part = identifyPart(change, consumers, CONSUMER_PARTS)
      if (part !== undefined)
        return [{ ...common, kind: part.kind, ...findSuccessor(part.prefix, history, routes) }]
      const kind = identifyPart(change, outboxes, OUTBOX_PARTS)?.kind
      return kind === undefined ? [] : [{ ...common, kind }]
    })
}

function listPrefixes(resources: readonly Resource[], mark: RegExp): string[] {
  return [...new Set(resources.flatMap(({ logicalId }) => mark.exec(logicalId)?.[1] ?? []))]
}

function identifyPart(
  { logicalId, type }: Resource,
  known: readonly string[],
  parts: Parts,
): { readonly prefix: string; readonly kind: Kind } | undefined {
  const path = withoutHash(logicalId)
  for (const [id, , kind] of parts.filter(([, partType]) => partType === type)) {
    const prefix = known.find((one) => path === pathOf(one, id))
    if (prefix !== undefined) return { prefix, kind }
  }
  return undefined
}

/** By default, a consumer is inside its outbox's construct. */
function belongsToOtherOutbox(
  { logicalId }: Resource,
  resources: readonly Resource[],
  { sweeperFunctionName }: Pick<OutboxResources, 'sweeperFunctionName'>,
): boolean {
  const outboxes = listPrefixes(resources, OUTBOX_MARK)
  const sweeper = resources.find(({ physicalId }) => physicalId === sweeperFunctionName)
  const thisOutbox = sweeper && findInnermost(outboxes, sweeper.logicalId)
  const owner = findInnermost(outboxes, logicalId)
  return thisOutbox !== undefined && owner !== undefined && owner !== thisOutbox
}

/**
 * Finds the consumer that has taken a former consumer's place. Only the same construct ID is proof. The first guess is a
 * consumer whose name ends the former ID, as after a move. The second is the only consumer that was added by the
 * deployment that removed only the former one. That consumer may have been replaced too, so the search repeats.
 */
function findSuccessor(
  formerPrefix: string,
  { resources, changes }: StackHistory,
  routes: readonly Route[],
): Pick<Leftover, 'consumer' | 'isGuess'> {
  const seen = new Set<string>()
  for (let prefix: string | undefined = formerPrefix; prefix !== undefined && !seen.has(prefix);) {
    const id: string = prefix
    seen.add(id)
    const marks = resources.filter(({ logicalId }) => CONSUMER_MARK.exec(logicalId)?.[1] === id)
    const names = marks.map(({ physicalId }) => queueName(physicalId))
    const same = routes.find(({ undeliveredArns }) =>
      undeliveredArns.some((arn) => names.includes(queueName(arn))),
    )
    if (marks.length > 0) return { consumer: same?.name, isGuess: id !== formerPrefix }
    const [namesake] = routes
      .filter(({ name }) => id.endsWith(name.replace(/[^A-Za-z0-9]/g, '') || name))
      .sort((a, b) => b.name.length - a.name.length)
    if (namesake !== undefined) return { consumer: namesake.name, isGuess: true }
    prefix = findReplacement(id, changes)
  }
  return {}
}

function findReplacement(prefix: string, changes: readonly Change[]): string | undefined {
  const removal = changes.find(({ logicalId }) => CONSUMER_MARK.exec(logicalId)?.[1] === prefix)
  const listByStatus = (wanted: RegExp): string[] =>
    listPrefixes(
      changes.filter(({ deployment, status }) => deployment === removal?.deployment && wanted.test(status)),
      CONSUMER_MARK,
    )
  const [added, removed] = [listByStatus(/^CREATE_/), listByStatus(/^DELETE_/)]
  return added.length === 1 && removed.length === 1 ? added[0] : undefined
}
