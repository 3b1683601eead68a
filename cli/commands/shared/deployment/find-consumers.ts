import { CliError } from '../../errors.js'
import type { ConsumerOptions } from '../../options.js'
import { shellWord } from '../../text.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { queueAttributes } from '../aws/queues.js'
import { type Consumer, describeConsumer, whyUnseen } from '../consumers/consumer.js'
import { findConsumer } from '../consumers/consumer-queue.js'
import { findConsumers } from './routes.js'

/**
 * Finds the consumer on the bus. With `--consumer-stack`, it looks in that stack instead, as `replay --to` does. That
 * also finds a consumer whose rule is gone, or is on another bus.
 *
 * @throws CliError when there is no such consumer, or there are several
 * @throws the SDK's error
 */
export async function namedConsumer(
  clients: AwsClients,
  outbox: OutboxResources,
  name: string,
  options: ConsumerOptions,
): Promise<Consumer> {
  const { consumerStack: stack, toQueue } = options
  if (stack !== undefined) {
    const { queueUrl } = await findConsumer(clients, { name, stack, queueUrl: toQueue })
    const attributes = await queueAttributes(clients, Promise.resolve(queueUrl))
    return describeConsumer(clients, { name, queueArn: attributes?.['QueueArn'] ?? queueUrl })
  }
  const { routes, unread } = await findConsumers(clients, outbox)
  const [route, other] = routes.filter((one) => one.name === name)
  const namesake = unread.find((one) => one.name === name)
  if (route !== undefined && (other ?? namesake) !== undefined)
    throw new CliError(`Several consumers are named ${name}: choose one with --consumer-stack <name>`)
  if (route !== undefined) return describeConsumer(clients, route)
  if (namesake !== undefined)
    throw new CliError(`Cannot read the consumer ${name}: ${whyUnseen(namesake.error, options)}`)
  const names = [...new Set(routes.map((one) => one.name))].join(', ') || 'none'
  const [first] = unread
  throw new CliError(
    `Found no consumer ${shellWord(name)} on the bus of ${outbox.name}. Found: ${names}. ` +
      (first === undefined
        ? 'If it listens to another bus, use --consumer-stack <name>'
        : `Cannot read ${unread.map((one) => one.name).join(', ')}: ${whyUnseen(first.error, options)}`),
  )
}
