import { CfnResource, Duration, Stack } from 'aws-cdk-lib'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { addChaosConsumer, addHandler } from '../consumers.js'
import { CONSUMERS, PAYMENTS } from '../protocol.js'
import type { Bundle } from '../stack.js'

/** Minutes instead of a day, so that events die during a run. */
const retry = {
  giveUpAfter: Duration.minutes(5),
  backoffBase: Duration.seconds(30),
  backoffCap: Duration.minutes(2),
}

const hold = { deadline: Duration.minutes(15), retryAfter: Duration.minutes(1) }

export async function addConsumers(outbox: TransactionalOutbox, bundle: Bundle, seed: number): Promise<void> {
  const stack = Stack.of(outbox)
  for (const name of CONSUMERS) await addChaosConsumer(outbox, bundle, name, { seed, retry, hold })
  const { handler, table } = await addHandler(stack, bundle, 'Payments')
  outbox.grantWrite(handler)
  outbox.addConsumer(PAYMENTS, { handler, inbox: { table, keys: { partitionKey: 'pk' } }, retry })
  // The run invokes the sweeper, the keepers and the hourly check itself. On their schedules, a week would take 10,000 invocations.
  for (const resource of stack.node.findAll().filter(CfnResource.isCfnResource))
    if (resource.cfnResourceType === 'AWS::Scheduler::Schedule')
      resource.addPropertyOverride('State', 'DISABLED')
}
