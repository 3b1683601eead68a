import { AspectPriority, Aspects, Stack, Stage, Token, TokenComparison } from 'aws-cdk-lib'
import { type PolicyDocument, PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import { CfnTopic, CfnTopicInlinePolicy, CfnTopicPolicy, type ITopic } from 'aws-cdk-lib/aws-sns'
import type { IConstruct } from 'constructs'
import { isPlainObject } from '../../util/json.js'
import { member, referencedConstruct } from '../synth/final-values.js'
import { isResource } from '../synth/resource-type.js'
import { addWarnings, checkAtSynth, type Warning } from '../synth/validation.js'

type TopicPolicy = CfnTopicPolicy | CfnTopicInlinePolicy

/**
 * Lets the alarms in this scope publish to the topic. SNS's default policy allows that within an account, but any policy
 * in the app replaces it, even the lone Deny of `enforceSSL`. So CloudWatch is added to each policy that the app gives
 * the topic. A topic without one is left alone, because other services may depend on the default.
 * https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/Notify_Users_Alarm_Changes.html
 */
export function allowAlarms(scope: IConstruct, topic: ITopic): void {
  const { account } = Stack.of(scope)
  // An aspect, because the app may add its policy later.
  Aspects.of(Stage.of(topic) ?? topic.node.root).add(
    {
      visit: (node) => {
        if (isPolicyOf(node, topic) && !addStatement(node, alarmStatement(topic, account)))
          addWarnings(scope, [policyWarning(`The policy at '${node.node.path}' cannot be changed`, account)])
      },
    },
    { priority: AspectPriority.MUTATING },
  )
  checkAtSynth(scope, () => {
    const isForeign =
      isResource(referencedConstruct(topic.topicArn) ?? topic.node.defaultChild, CfnTopic) &&
      Token.compareStrings(account, topic.env.account) === TokenComparison.DIFFERENT
    return isForeign && !topic.node.root.node.findAll().some((node) => isPolicyOf(node, topic))
      ? [policyWarning(`The alarm topic is in the account ${topic.env.account}, and has no policy`, account)]
      : []
  })
}

function isPolicyOf(construct: IConstruct, { topicArn }: ITopic): construct is TopicPolicy {
  const resource = referencedConstruct(topicArn)
  const isTopic = (arn: unknown): boolean =>
    arn === topicArn ||
    (typeof arn === 'string' && isResource(resource, CfnTopic) && referencedConstruct(arn) === resource)
  if (isResource(construct, CfnTopicInlinePolicy)) return isTopic(construct.topicArn)
  return (
    isResource(construct, CfnTopicPolicy) && Array.isArray(construct.topics) && construct.topics.some(isTopic)
  )
}

function alarmStatement(topic: ITopic, account: string): PolicyStatement {
  return new PolicyStatement({
    // SNS rejects a policy in which two statements have the same ID.
    sid: `Alarms${Token.isUnresolved(account) ? '' : account}To${topic.node.addr.slice(-8)}`,
    principals: [new ServicePrincipal('cloudwatch.amazonaws.com')],
    actions: ['sns:Publish'],
    resources: [topic.topicArn],
    conditions: { StringEquals: { 'aws:SourceAccount': account } },
  })
}

/** Adding a statement again changes nothing. Returns false if the document is text, or only known at deployment. */
function addStatement(policy: TopicPolicy, statement: PolicyStatement): boolean {
  const document: unknown = policy.policyDocument
  if (isPolicyDocument(document)) document.addStatements(statement)
  else if (isPlainObject(document) && 'Statement' in document && !Token.isUnresolved(document['Statement'])) {
    const others = [document['Statement']].flat().filter((other) => member(other, 'Sid') !== statement.sid)
    policy.policyDocument = { ...document, Statement: [...others, statement.toStatementJson()] }
  } else return false
  return true
}

function isPolicyDocument(document: unknown): document is PolicyDocument {
  return typeof member(document, 'addStatements') === 'function'
}

function policyWarning(cause: string, account: string): Warning {
  const whose = Token.isUnresolved(account) ? "the outbox's account" : `the account ${account}`
  return {
    id: 'topicPolicy',
    text: `${cause}. No alarm will arrive unless the topic's policy lets \`cloudwatch.amazonaws.com\` call \`sns:Publish\` for ${whose}.`,
  }
}
