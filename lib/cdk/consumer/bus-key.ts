// A bus's key also encrypts its rules, so a keeper needs that key to check its consumer's rule.
// https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-encryption-event-bus-cmkey.html#eb-encryption-key-permissions-bus

import { Lazy, Stack, Token } from 'aws-cdk-lib'
import { CfnEventBus, CfnRule, type IEventBus, type IRule } from 'aws-cdk-lib/aws-events'
import { PolicyStatement } from 'aws-cdk-lib/aws-iam'
import { CfnKey, type IKey } from 'aws-cdk-lib/aws-kms'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { finalBusName } from '../bus.js'
import { acknowledgeWildcards } from '../synth/cdk-nag.js'
import { finalProperty, referencedConstruct } from '../synth/final-values.js'
import { isResource, resourceOf } from '../synth/resource-type.js'

interface CheckedRule {
  readonly rule: IRule
  readonly eventBus: IEventBus
  /** The key that the keeper may use already. */
  readonly keeperKey?: IKey
  /** Known at synth. */
  readonly isChecked: () => boolean
}

/** Does nothing unless this app creates the bus with a key. It changes no key's policy, and needs no export. */
export function grantBusKey(
  keeper: LambdaFunction,
  { rule, eventBus, keeperKey, isChecked }: CheckedRule,
): void {
  // The user's own rule may be on another bus.
  const named = referencedConstruct(resourceOf(rule, CfnRule)?.eventBusName)
  const bus = isResource(named, CfnEventBus) ? named : resourceOf(eventBus, CfnEventBus)
  if (bus?.kmsKeyIdentifier === undefined || bus.kmsKeyIdentifier === keeperKey?.keyArn) return
  const stack = Stack.of(keeper)
  const arn = keyArnIn(stack, bus.kmsKeyIdentifier) ?? anyKey(keeper)
  // A keeper waits for the key already if it checks a rule that refers to the bus. Otherwise a reference could close a cycle.
  const isReference = isResource(referencedConstruct(arn), CfnKey)
  const isSafe = (): boolean =>
    isChecked() && !(isReference && typeof finalProperty(rule, 'eventBusName') === 'string')
  const nothing = stack.formatArn({ service: 'kms', resource: 'key', resourceName: 'none' })
  const busArn = stack.formatArn({
    service: 'events',
    resource: 'event-bus',
    resourceName: finalBusName(bus, '*'),
  })
  keeper.addToRolePolicy(
    new PolicyStatement({
      actions: ['kms:Decrypt'],
      resources: [Lazy.uncachedString({ produce: () => (isSafe() ? arn : nothing) })],
      conditions: { StringLike: { 'kms:EncryptionContext:aws:events:event-bus:arn': busArn } },
    }),
  )
}

/** Undefined for an alias, and for a key that this stack might have to import. */
function keyArnIn(stack: Stack, identifier: string): string | undefined {
  if (!Token.isUnresolved(identifier)) return identifier.includes(':key/') ? identifier : undefined
  const key = referencedConstruct(identifier)
  return isResource(key, CfnKey) && key.stack === stack ? key.attrArn : undefined
}

function anyKey(keeper: LambdaFunction): string {
  const arn = Stack.of(keeper).formatArn({ service: 'kms', account: '*', resource: 'key', resourceName: '*' })
  acknowledgeWildcards(
    keeper.role ?? keeper,
    [arn],
    "Naming the bus's key could need an export. A condition limits this to what EventBridge encrypted for the bus.",
  )
  return arn
}
