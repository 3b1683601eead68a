import { Aws, Stack, Token } from 'aws-cdk-lib'
import { PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import { CfnKey, type IKey } from 'aws-cdk-lib/aws-kms'
import type { Construct, IConstruct } from 'constructs'
import { member } from './synth/final-values.js'
import { resourceOf } from './synth/resource-type.js'
import { validateEnvironment, type Warning } from './synth/validation.js'

/**
 * Rejects aliases, because a grant on an imported alias has no effect and CloudWatch Logs only accepts keys. The key
 * must also be in the Region of the services that use it.
 * https://docs.aws.amazon.com/AmazonCloudWatch/latest/logs/encrypt-log-data-kms.html
 */
export function validateEncryptionKey(scope: IConstruct, encryptionKey: IKey | undefined): string[] {
  if (encryptionKey === undefined) return []
  const elsewhere = validateEnvironment(scope, {
    path: 'encryptionKey',
    resource: encryptionKey,
    whose: 'its stack',
    places: ['region'],
    fix: (here) => `Pass a key in ${here}, or a multi-Region key's replica there.`,
  })
  return isAlias(encryptionKey)
    ? [
        ...elsewhere,
        'Expected `encryptionKey` to be a key, got an alias: permissions must be granted on ' +
          'the key itself. Pass the key behind the alias, for example with `Key.fromKeyArn`.',
      ]
    : elsewhere
}

/** An alias, or a key that was imported by the ARN of one. */
function isAlias(key: IKey): boolean {
  return 'aliasName' in key || (!Token.isUnresolved(key.keyArn) && key.keyArn.includes(':alias/'))
}

/** Warns about a key that was created outside this app, because we cannot change its policy. */
export function importedKeyWarnings(key: IKey | undefined): readonly Warning[] {
  if (key === undefined || resourceOf(key, CfnKey) !== undefined) return []
  return [
    {
      id: 'importedKey',
      text:
        '`encryptionKey` was created outside this app. Its policy must let EventBridge ' +
        'and CloudWatch Logs use it. Otherwise the deployment fails, or events that EventBridge ' +
        'accepts are not delivered. docs/keys-and-networks.md#keys has the statements.',
    },
  ]
}

/**
 * Lets CloudWatch Logs use the key for all logs in this account. It cannot be limited to the outbox's log groups,
 * because they need the key before their names are generated.
 * https://docs.aws.amazon.com/AmazonCloudWatch/latest/logs/encrypt-log-data-kms.html
 */
export function grantLogsKey(scope: Construct, key: IKey): void {
  key.addToResourcePolicy(
    new PolicyStatement({
      principals: [new ServicePrincipal(`logs.${Aws.REGION}.amazonaws.com`)],
      actions: ['kms:Decrypt*', 'kms:Describe*', 'kms:Encrypt*', 'kms:GenerateDataKey*', 'kms:ReEncrypt*'],
      resources: ['*'],
      conditions: {
        ArnLike: {
          'kms:EncryptionContext:aws:logs:arn': Stack.of(scope).formatArn({
            service: 'logs',
            resource: 'log-group:*',
          }),
        },
      },
    }),
  )
}

/**
 * Lets EventBridge encrypt messages for queues in this account. It cannot be limited to one rule, because the queue
 * needs the key before the rule exists. The queue's own policy names the rule.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-key-management.html#compatibility-with-aws-services
 */
export function allowEventBridgeKey(scope: Construct, key: IKey): void {
  key.addToResourcePolicy(
    new PolicyStatement({
      principals: [new ServicePrincipal('events.amazonaws.com')],
      actions: ['kms:Decrypt', 'kms:GenerateDataKey'],
      resources: ['*'],
      conditions: { StringEquals: { 'aws:SourceAccount': Stack.of(scope).account } },
    }),
  )
}

/**
 * EventBridge describes a key before it uses it for a bus or an archive. That call has no encryption context, so the
 * CDK's statement for a bus, which requires one, does not allow it.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-encryption-key-policy.html
 */
export function allowDescribeKey(key: IKey): void {
  key.addToResourcePolicy(
    new PolicyStatement({
      principals: [new ServicePrincipal('events.amazonaws.com')],
      actions: ['kms:DescribeKey'],
      resources: ['*'],
    }),
  )
}

/** Whether a final property is the alias of the key that AWS manages for a service, or that alias's ARN. */
export function namesManagedKey(key: unknown, service: 'sns' | 'sqs'): boolean {
  // An ARN is joined from the stack's Region and account, and ends with the alias. A condition proves nothing.
  const parts = member(member(key, 'Fn::Join'), '1')
  const name: unknown = Array.isArray(parts) ? parts.at(-1) : key
  return typeof name === 'string' && name.endsWith(`alias/aws/${service}`)
}
