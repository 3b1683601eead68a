import { CfnOutput, Duration, Stack } from 'aws-cdk-lib'
import { Grant, type IGrantable, type IRole } from 'aws-cdk-lib/aws-iam'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { Construct } from 'constructs'
import type { OutboxConsumer } from '../../lib/cdk/consumer/outbox-consumer.js'
import { functionSettings, outboxFunction } from '../../lib/cdk/function.js'
import { onlyKeys } from '../../lib/cdk/table/access.js'

/**
 * Creates a probe, and an output `id` with its name. It gets a role of its own that may only write its log. If you pass
 * a role instead, that role is left exactly as it is, so the probe cannot write a log. No role may create a log group,
 * because a late invocation would bring it back after the clean-up.
 */
export function probeFunction(scope: Construct, id: string, role?: IRole): LambdaFunction {
  const probe = outboxFunction(scope, id, {
    description: `Acts as ${id} in the acceptance checks`,
    handler: 'probe',
    timeout: Duration.seconds(20),
    settings: functionSettings({}),
    common: { network: {} },
    environment: {},
    role,
  })
  addOutputs(scope, { [id]: probe.functionName })
  return probe
}

/** Lets a consumer's probe record its effects. Adds the outputs `<name>Inbox`, `<name>Queue` and `<name>DeadLetters`. */
export function recordEffects(consumer: OutboxConsumer): void {
  const { consumerName, handler, inboxTable, queue, deadLetterQueue } = consumer
  if (inboxTable === undefined) throw new TypeError(`The consumer ${consumerName} needs an inbox.`)
  // Grant only these keys, so that the inbox itself has to work with the permissions that the construct grants.
  Grant.addToPrincipal({
    grantee: handler,
    actions: ['dynamodb:PutItem', 'dynamodb:UpdateItem'],
    resourceArns: [inboxTable.tableArn],
    conditions: onlyKeys(['EFFECTS#*', 'RECEIPT#*']),
  })
  addOutputs(consumer, {
    [`${consumerName}Inbox`]: inboxTable.tableName,
    [`${consumerName}Queue`]: queue.queueUrl,
    [`${consumerName}DeadLetters`]: deadLetterQueue.queueUrl,
  })
}

export function allow(grantee: IGrantable, actions: string[], resourceArns: string[]): void {
  Grant.addToPrincipal({ grantee, actions, resourceArns })
}

export function addOutputs(scope: Construct, outputs: Readonly<Record<string, string | undefined>>): void {
  for (const [key, value] of Object.entries(outputs))
    if (value !== undefined) new CfnOutput(Stack.of(scope), `${key}Output`, { key, value })
}
