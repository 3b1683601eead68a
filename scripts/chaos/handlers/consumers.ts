import { CfnResource, Duration, Stack } from 'aws-cdk-lib'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { CONSUMERS, type ConsumerName } from '../protocol.js'
import { type Bundle, chaosFunction } from '../stack.js'

/** Construct paths of a consumer's resources. */
export function pathsOf(
  name: ConsumerName,
): Record<'handler' | 'keeper' | 'queue' | 'deadLetterQueue' | 'bucket', string> {
  const consumer = `Chaos/Outbox/${name}`
  return {
    handler: `Chaos/${name}Handler`,
    keeper: `${consumer}/Keeper`,
    queue: `${consumer}/Queue`,
    deadLetterQueue: `${consumer}/DeadLetterQueue`,
    bucket: `${consumer}/DeadLetterBucket`,
  }
}

/** Minutes instead of a day, so that events die during a run. */
const retry = {
  giveUpAfter: Duration.minutes(5),
  backoffBase: Duration.seconds(30),
  backoffCap: Duration.minutes(2),
}

/** Adds the four consumers. Returns an output with each one's inbox table, which also holds its effects. */
export async function addConsumers(
  outbox: TransactionalOutbox,
  bundle: Bundle,
): Promise<Record<string, string>> {
  const code = await bundle('scripts/chaos/handlers/handler.ts')
  const stack = Stack.of(outbox)
  const outputs: Record<string, string> = {}
  for (const name of CONSUMERS) {
    const handler = chaosFunction(stack, `${name}Handler`, code)
    const common = { handler, retry, allEventsOf: 'Account' }
    const hold = { deadline: Duration.minutes(15), retryAfter: Duration.minutes(1) }
    const props = {
      Standard: { ...common, inbox: true },
      Fifo: { ...common, inbox: true, fifo: true },
      Hold: { ...common, inbox: true, hold },
      Outside: { ...common, inbox: { effects: 'outside' } },
    } as const
    const { inboxTable } = outbox.addConsumer(name, props[name])
    if (inboxTable === undefined) throw new TypeError(`The consumer ${name} has no inbox`)
    inboxTable.grant(handler, 'dynamodb:UpdateItem')
    outputs[`${name}Table`] = inboxTable.tableName
  }
  // The run invokes the sweeper and the keepers itself. On their schedules, a week would take 10,000 invocations.
  for (const resource of stack.node.findAll().filter(CfnResource.isCfnResource))
    if (resource.cfnResourceType === 'AWS::Scheduler::Schedule')
      resource.addPropertyOverride('State', 'DISABLED')
  return outputs
}
