// Finds a consumer's queue through its stack's mappings and functions, which needs no access to the bus.

import { type FunctionConfiguration, GetEventSourceMappingCommand } from '@aws-sdk/client-lambda'
import { CONSUMER_MARK, PART } from '../../../../lib/deployed-names.js'
import { ENVIRONMENT } from '../../../../lib/environment.js'
import { isMappingGone, isNotFound } from '../../../../lib/errors.js'
import { mapConcurrently } from '../../../../lib/util/collections.js'
import { ignoreDenials } from '../../denied-reads.js'
import { CliError, goOnIfDenied, isDenied } from '../../errors.js'
import { shellWord } from '../../text.js'
import type { AwsClients } from '../aws/clients.js'
import { functionVariable } from '../aws/find-outbox.js'
import { listMappings } from '../aws/mappings.js'
import type { StackContents } from '../aws/stack-contents.js'
import { isSameQueue, queueName } from './consumer-queue.js'
import type { Scope } from './deployment.js'
import { CONCURRENT_CONSUMERS, findSubscribedRoutes } from './routes.js'
import { isPart, listPrefixes, type ResourceTest } from './stack-constructs.js'

/**
 * The ARN of the queue that a consumer's rule fills. The function has the consumer's name in its environment. Its queue
 * comes from the stack's mappings, because Lambda does not list an alias's mappings with the function.
 *
 * A function can read several queues. A consumer that holds messages has the right one in its environment. For any
 * other, the user must choose.
 *
 * @throws CliError when there is no such consumer, or the consumer or queue is ambiguous
 * @throws the SDK's error
 */
export async function findQueueInStack(
  scope: Scope,
  stack: string,
  name: string,
  requested?: string,
): Promise<string> {
  const consumers = await searchConsumers(scope, stack, name)
  const [fn, other] = consumers.filter(({ consumer }) => consumer === name)
  const names = [...new Set(consumers.map(({ consumer }) => consumer))].sort().join(', ')
  if (fn === undefined)
    throw new CliError(
      `Stack ${stack} has no consumer ${shellWord(name)}: ${names === '' ? 'it has none' : `it has ${names}`}. ` +
        'Use --consumer-stack if it is in another stack',
    )
  if (other !== undefined)
    throw new CliError(
      `Stack ${stack} has two consumers named ${name}: give one of them another \`consumerName\``,
    )
  const arns = fn.mayLackMapping ? await listMappedQueues(scope.clients, fn) : fn.queueArns
  const wanted = requested ?? fn.ownQueueUrl
  const [arn, another] = wanted === undefined ? arns : arns.filter((each) => isSameQueue(each, wanted))
  const queues = arns.map(queueName).join(', ')
  if (arns.length === 0)
    throw new CliError(
      `Consumer ${name} of stack ${stack} reads no queue, so events cannot be sent to it directly`,
    )
  if (arn === undefined)
    throw new CliError(
      `Expected ${requested === undefined ? `its ${ENVIRONMENT.consumerQueueUrl}` : '--to-queue'} to be a queue that consumer ${name} of stack ${stack} reads, ` +
        `got ${wanted}. It reads ${queues}. Pass one of their URLs with --to-queue`,
    )
  if (another !== undefined)
    throw new CliError(
      `Consumer ${name} of stack ${stack} reads several queues: choose the one that its rule fills with --to-queue <url>. They are ${queues}`,
    )
  // If the consumer's own mapping is gone, the function's only queue is another one.
  if (fn.mayLackMapping && wanted === undefined && !(await isRouted(scope, name, arn)))
    throw new CliError(
      `A mapping of stack ${stack} is gone or cannot be read. If ${queues} is the queue of consumer ${name}, pass its URL with --to-queue`,
    )
  return arn
}

/** Whether the consumer's rule or subscriber is known to lead to this queue. */
async function isRouted(scope: Scope, name: string, queueArn: string): Promise<boolean> {
  if (scope.outbox === undefined) return false
  const { routes = [] } =
    (await ignoreDenials(() => findSubscribedRoutes(scope, null)).catch(() => undefined)) ?? {}
  return routes.some((route) => route.name === name && route.queueArn === queueArn)
}

/** Adds the queues of mappings that were created by hand. */
async function listMappedQueues(
  clients: AwsClients,
  { functionArn, queueArns }: StackConsumer,
): Promise<string[]> {
  const mappings =
    (await ignoreDenials(() => listMappings(clients, { FunctionName: functionArn })).catch(goOnIfDenied)) ??
    []
  const listed = mappings.flatMap(({ EventSourceArn: arn }) => (arn?.split(':')[2] === 'sqs' ? arn : []))
  return [...new Set([...queueArns, ...listed])]
}

interface StackConsumer {
  readonly consumer: string
  readonly ownQueueUrl?: string
  /** The queues that its function reads. */
  readonly queueArns: readonly string[]
  readonly functionArn?: string
  /** Whether its own mapping may have been deleted. */
  readonly mayLackMapping: boolean
}

/**
 * The consumers to choose from. The search stops at the first group that has the name: the stack's functions that read a
 * queue, then those of its nested stacks, then all of the stack's functions.
 */
async function searchConsumers(scope: Scope, stack: string, name: string): Promise<StackConsumer[]> {
  const { clients, outbox } = scope
  const isNotRelayMapping: ResourceTest = ({ PhysicalResourceId }) =>
    PhysicalResourceId !== outbox?.relayMappingId
  const isNamed = ({ consumer }: StackConsumer): boolean => consumer === name
  const root = await scope.stack(stack)
  const own = await findQueueReaders(clients, root, isNotRelayMapping)
  if (own.some(isNamed)) return own
  const nested: StackConsumer[] = []
  for (const one of (await root.nested()).stacks)
    nested.push(...(await findQueueReaders(clients, one, isNotRelayMapping)))
  if (nested.some(isNamed)) return nested
  const functions = await root.functions()
  root.assertReadable()
  return [...functions.flatMap((fn) => toConsumer(fn, [], true)), ...nested]
}

export const MAPPING = 'AWS::Lambda::EventSourceMapping'

/** The stack's consumers whose function reads a queue. @param isWanted chooses the mappings @throws the SDK's error */
export async function findQueueReaders(
  clients: AwsClients,
  stack: StackContents,
  isWanted?: ResourceTest,
): Promise<StackConsumer[]> {
  const ids = stack.physicalIds(MAPPING, isWanted)
  const { readable, isAnyGone } = await ignoreDenials(() => readMappings(clients, ids))
  const mappings = readable.filter(({ sourceArn }) => sourceArn.split(':')[2] === 'sqs')
  const names = new Set(mappings.map(({ functionArn }) => functionArn.split(':')[6]))
  const functions = await stack.functions(({ PhysicalResourceId }) => names.has(PhysicalResourceId))
  const ownIds = listPrefixes(stack, CONSUMER_MARK).flatMap((prefix) =>
    stack.physicalIds(MAPPING, isPart(prefix, PART.mapping)),
  )
  return functions.flatMap((fn) => {
    // An alias or a version comes after the function's name.
    const ownMappings = mappings.filter(({ functionArn }) =>
      `${functionArn}:`.startsWith(`${fn.FunctionArn}:`),
    )
    const queueArns = ownMappings.map(({ sourceArn }) => sourceArn)
    return toConsumer(fn, queueArns, isAnyGone && !ownMappings.some(({ id }) => ownIds.includes(id)))
  })
}

function toConsumer(
  fn: FunctionConfiguration,
  queueArns: readonly string[],
  mayLackMapping: boolean,
): StackConsumer[] {
  const consumer = functionVariable(fn, ENVIRONMENT.consumerName)
  const ownQueueUrl = functionVariable(fn, ENVIRONMENT.consumerQueueUrl)
  return consumer === undefined
    ? []
    : [{ consumer, ownQueueUrl, queueArns, functionArn: fn.FunctionArn, mayLackMapping }]
}

async function readMappings(
  clients: AwsClients,
  ids: readonly string[],
): Promise<{
  readonly readable: { readonly id: string; readonly functionArn: string; readonly sourceArn: string }[]
  readonly isAnyGone: boolean
}> {
  let isAnyGone = false
  const found = await mapConcurrently(
    ids,
    async (UUID) => {
      try {
        const { FunctionArn = '', EventSourceArn = '' } = await clients.lambda.send(
          new GetEventSourceMappingCommand({ UUID }),
        )
        return { id: UUID, functionArn: FunctionArn, sourceArn: EventSourceArn }
      } catch (error) {
        isAnyGone ||= isMappingGone(error)
        // Replaying to this consumer does not require access to the rest of the stack.
        if (isDenied(error) || isNotFound(error)) return undefined
        throw error
      }
    },
    { concurrency: CONCURRENT_CONSUMERS },
  )
  return { readable: found.filter((mapping) => mapping !== undefined), isAnyGone }
}
