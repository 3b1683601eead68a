// CloudWatch must be able to use an alarm topic's key. Otherwise SNS rejects its messages, and nobody notices.
// https://docs.aws.amazon.com/sns/latest/dg/sns-key-management.html#compatibility-with-aws-services

import { Stack } from 'aws-cdk-lib'
import { PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import { CfnKey } from 'aws-cdk-lib/aws-kms'
import { CfnTopic, type ITopic } from 'aws-cdk-lib/aws-sns'
import type { IConstruct } from 'constructs'
import { arnSource } from '../alarm-topic.js'
import { namesManagedKey } from '../encryption-key.js'
import { finalProperty, finalReferences, isDecidedAtDeployment, member } from '../synth/final-values.js'
import { isResource } from '../synth/resource-type.js'
import { addWarnings, checkAtSynth, type Warning } from '../synth/validation.js'

/** Many alarms notify one topic, so only one construct reports the error about its key. */
const reporters = new WeakMap<IConstruct, IConstruct>()

/** Lets CloudWatch use the key of a `monitoring.topic`, or says why it cannot. */
export function allowAlarmsKey(scope: IConstruct, topic: ITopic): void {
  const added = topic.masterKey?.addToResourcePolicy(
    new PolicyStatement({
      principals: [new ServicePrincipal('cloudwatch.amazonaws.com')],
      actions: ['kms:Decrypt', 'kms:GenerateDataKey'],
      resources: ['*'],
    }),
  )
  const source = arnSource(topic)
  const isReporter = claimTopic(scope, source ?? topic)
  checkAtSynth(scope, () => {
    // An aspect or a `CfnTopic` can name a key that the topic's construct does not know.
    const key = isResource(source, CfnTopic)
      ? finalProperty(source, 'kmsMasterKeyId')
      : topic.masterKey && Stack.of(topic).resolve(topic.masterKey.keyArn)
    if (namesManagedKey(key, 'sns')) return isReporter ? [MANAGED_TOPIC_KEY] : []
    return key === undefined || added?.statementAdded === true ? [] : [TOPIC_KEY]
  })
}

/** For a topic that an alarm notifies in the finished app. It skips the topics that `allowAlarmsKey` checks. */
export function validateTopicKey(alarm: IConstruct, topic: CfnTopic): string[] {
  const keyId = finalProperty(topic, 'kmsMasterKeyId')
  if (keyId === undefined || !claimTopic(alarm, topic)) return []
  if (namesManagedKey(keyId, 'sns')) return [MANAGED_TOPIC_KEY]
  const [key, ...others] = finalReferences(topic, 'kmsMasterKeyId')
  if (!isResource(key, CfnKey) || others.length > 0) addWarnings(topic, [TOPIC_KEY])
  else if (![finalProperty(key, 'keyPolicy.Statement')].flat().some(mayAllowCloudWatch))
    return [
      `The alarm topic at '${topic.node.path}' is encrypted with a key that CloudWatch may not use, so no alarm would ` +
        "arrive. Call `key.grant(new ServicePrincipal('cloudwatch.amazonaws.com'), 'kms:Decrypt', 'kms:GenerateDataKey')`.",
    ]
  return []
}

/** Whether this construct is the first to ask. */
function claimTopic(reporter: IConstruct, topic: IConstruct): boolean {
  if (!reporters.has(topic)) reporters.set(topic, reporter)
  return reporters.get(topic) === reporter
}

/** A statement for the account does not cover a service. One that synth cannot read may allow anyone. */
function mayAllowCloudWatch(statement: unknown): boolean {
  const principal = member(statement, 'Principal')
  if (principal === undefined) return true
  return (
    member(statement, 'Effect') !== 'Deny' &&
    (isDecidedAtDeployment(member(principal, 'Service')) ||
      /"(\*"|cloudwatch\.)/.test(JSON.stringify(principal)))
  )
}

const MANAGED_TOPIC_KEY =
  'The alarm topic is encrypted with the key `alias/aws/sns`. CloudWatch cannot use that key, so no alarm would ' +
  'arrive. Give the topic a key of your own as its `masterKey`, or use a topic without a key.'

const TOPIC_KEY: Warning = {
  id: 'topicKey',
  text:
    'The alarm topic is encrypted with a key whose policy the outbox cannot change. That policy ' +
    'must let `cloudwatch.amazonaws.com` call `kms:Decrypt` and `kms:GenerateDataKey`, or no alarm will arrive.',
}
