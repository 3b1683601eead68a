import { type CfnParameter, Stack } from 'aws-cdk-lib'
import { CfnTopic, type ITopic } from 'aws-cdk-lib/aws-sns'
import type { Construct, IConstruct } from 'constructs'
import { referencedConstruct } from './synth/final-values.js'
import { isResource } from './synth/resource-type.js'
import { validateEnvironment } from './synth/validation.js'

/** https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/Notify_Users_Alarm_Changes.html */
export function validateTopic(scope: IConstruct, topic: ITopic | undefined, whose: string): string[] {
  if (topic === undefined) return []
  return [
    ...(topic.fifo ? ['Expected `topic` to be a standard topic: alarms cannot notify a FIFO topic.'] : []),
    ...validateEnvironment(scope, {
      path: 'topic',
      resource: topic,
      whose,
      places: ['region'],
      fix: (here) => `Notify a topic in ${here} that forwards to the other.`,
    }),
  ]
}

const REFERENCE_STRENGTH = '@aws-cdk/core:defaultCrossStackReferences'

/**
 * The topic's ARN for alarms in any stack. Another stack reads it with `Fn::GetStackOutput` instead of importing it.
 * With an import, removing the last consumer would also remove the export, and CloudFormation refuses that while the
 * consumer's stack, which is deployed later, still uses it.
 *
 * For the same reason the CDK keeps the export next to the output: a deployed stack may still import it.
 */
export function alarmTopicArn(scope: Construct, topic: ITopic): string {
  const source = arnSource(topic)
  if (source === undefined) return topic.topicArn
  const here = Stack.of(scope)
  const wouldImport =
    source.stack !== here &&
    source.stack.environment === here.environment &&
    here.node.tryGetContext(REFERENCE_STRENGTH) !== 'weak'
  if (!wouldImport) return topic.topicArn
  // `consumeReference` only accepts the resource's own reference, not the wrapper in `topic.topicArn`.
  return Stack.consumeReference(isResource(source, CfnTopic) ? source.ref : source.valueAsString)
}

/** Returns the topic's resource, or the parameter that holds its ARN. Returns `undefined` for a literal ARN. */
export function arnSource({ topicArn }: ITopic): CfnTopic | CfnParameter | undefined {
  const target = referencedConstruct(topicArn)
  return isResource(target, CfnTopic) || isParameter(target) ? target : undefined
}

function isParameter(construct: IConstruct | undefined): construct is CfnParameter {
  return construct !== undefined && 'valueAsString' in construct
}
