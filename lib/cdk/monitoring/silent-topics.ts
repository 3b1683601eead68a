// Tells the user at synth if an alarm goes to a topic of the app that notifies nobody. A wrong key is an error. The other
// findings are notes, because subscriptions and policies can also be set outside the app.

import { CfnResource } from 'aws-cdk-lib'
import { CfnTopic } from 'aws-cdk-lib/aws-sns'
import type { IConstruct } from 'constructs'
import { isObject } from '../../util/guards.js'
import { finalProperty, finalReferences, member } from '../synth/final-values.js'
import { oncePerStage } from '../synth/finished-app.js'
import { isResource } from '../synth/resource-type.js'
import { addNotes, type Warning } from '../synth/validation.js'
import { validateTopicKey } from './topic-key.js'

/** For each resource type, the property that names its topics. */
type TopicProperties = Readonly<Record<string, string>>

const SUBSCRIBERS: TopicProperties = {
  'AWS::SNS::Subscription': 'topicArn',
  'AWS::Chatbot::SlackChannelConfiguration': 'snsTopicArns',
  'AWS::Chatbot::MicrosoftTeamsChannelConfiguration': 'snsTopicArns',
}
const POLICIES: TopicProperties = {
  'AWS::SNS::TopicPolicy': 'topics',
  'AWS::SNS::TopicInlinePolicy': 'topicArn',
}

const NO_SUBSCRIBER: Warning = {
  id: 'topicWithoutSubscriber',
  text: 'Alarms go to this topic, but this app subscribes nobody to it. Call `topic.addSubscription`, unless you subscribe elsewhere.',
}
const NO_PERMISSION: Warning = {
  id: 'topicPolicy',
  text:
    'Alarms go to this topic, but its policy does not let CloudWatch publish, so none will arrive. ' +
    'Let `cloudwatch.amazonaws.com` call `sns:Publish`, for example with `topic.addToResourcePolicy`.',
}

/** Checks each topic that the alarm notifies in the finished app, including those from `addAlarmAction`. */
export function reportSilentTopics(alarm: CfnResource): void {
  alarm.node.addValidation({
    validate: () => {
      if (String(finalProperty(alarm, 'actionsEnabled')) === 'false') return []
      const topics = finalReferences(alarm, 'alarmActions').filter((target) => isResource(target, CfnTopic))
      for (const topic of topics) addNotes(topic, checkTopic(topic))
      return [...new Set(topics)].flatMap((topic) => validateTopicKey(alarm, topic))
    },
  })
}

function checkTopic(topic: CfnTopic): Warning[] {
  const { subscribers, policies } = resourcesByTopic(topic)
  const hasInlineSubscriber = [finalProperty(topic, 'subscription') ?? []].flat().length > 0
  return [
    ...(hasInlineSubscriber || subscribers.has(topic) ? [] : [NO_SUBSCRIBER]),
    // Without a policy in the app, SNS's default policy lets the account's alarms publish.
    ...(policies.get(topic)?.every(excludesCloudWatch) ? [NO_PERMISSION] : []),
  ]
}

const resourcesByTopic = oncePerStage((all) => ({
  subscribers: groupByTopic(all, SUBSCRIBERS),
  policies: groupByTopic(all, POLICIES),
}))

function groupByTopic(all: IConstruct[], properties: TopicProperties): Map<IConstruct, CfnResource[]> {
  const groups = new Map<IConstruct, CfnResource[]>()
  for (const resource of all.filter(CfnResource.isCfnResource)) {
    const property = properties[resource.cfnResourceType]
    if (property === undefined) continue
    for (const topic of finalReferences(resource, property))
      groups.set(topic, [...(groups.get(topic) ?? []), resource])
  }
  return groups
}

/** Whether each statement denies, or is only for other services. A statement that synth cannot read may allow anyone. */
function excludesCloudWatch(policy: CfnResource): boolean {
  return [finalProperty(policy, 'policyDocument.Statement')]
    .flat()
    .every((one) => member(one, 'Effect') === 'Deny' || namesOnlyOtherServices(member(one, 'Principal')))
}

function namesOnlyOtherServices(principal: unknown): boolean {
  if (!isObject(principal) || Object.keys(principal).length > 1) return false
  return [member(principal, 'Service')]
    .flat()
    .every((service) => typeof service === 'string' && !service.startsWith('cloudwatch.'))
}
