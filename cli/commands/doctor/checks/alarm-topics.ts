// Checks that an alarm reaches someone. A deployment succeeds although nobody confirms its email subscription, and SNS
// deletes that subscription after 48 hours.

import { errorName } from '../../../../lib/errors.js'
import { ignoreDenials } from '../../denied-reads.js'
import { errorLine, isDenied } from '../../errors.js'
import { awsCommand } from '../../printed-command.js'
import { type AwsClients, withCallNames } from '../../shared/aws/clients.js'
import { disposable } from '../../shared/aws/disposable.js'
import { queueName } from '../../shared/deployment/consumer-queue.js'
import { plural } from '../../text.js'
import { type Answer, type Check, ok, problem, unknown, warning } from '../check.js'
import type { ConsumerContext, DoctorContext } from '../context.js'

type Context = ConsumerContext & Partial<Pick<DoctorContext, 'outbox'>>

const CONFIRM =
  'confirm the email that AWS has sent to the subscribed address. SNS counts a confirmed subscription up to a minute late, so wait that long before you check again'

/** Reports nothing if no alarm goes to a topic. The checks `guarantee` and `alarms` warn of that. */
export const alarmTopics: Check<Context> = {
  name: 'alarm topic',
  run: async (context) => {
    const answers: Answer[] = []
    for (const arn of await listTopics(context)) answers.push(...(await checkTopic(arn, context)))
    return answers
  },
}

/** The ARNs of the topics that the alarms of the outbox and of its consumers notify. */
async function listTopics({ outbox, alarms, consumers }: Context): Promise<string[]> {
  // The checks `consumers` and `alarms` say why something cannot be read.
  const { read = [] } = (await consumers().catch(() => undefined)) ?? {}
  const all = await alarms().catch(() => undefined)
  if (all === undefined) return []
  const actions = [
    ...(outbox === undefined ? [] : all.ofOutbox(outbox.name)),
    ...read.flatMap(({ consumer }) =>
      consumer ? all.ofConsumer(queueName(consumer.deadLetterQueueUrl)) : [],
    ),
  ].flatMap((alarm) => alarm.actions)
  return [...new Set(actions.filter((arn) => arn.split(':')[2] === 'sns'))].sort()
}

async function checkTopic(arn: string, { clients, options }: Context): Promise<Answer[]> {
  const name = arn.slice(arn.lastIndexOf(':') + 1)
  try {
    return [judgeSubscriptions(name, arn, await ignoreDenials(() => readAttributes(clients, arn)))]
  } catch (error) {
    // The local cloud has no SNS, so its topics have nothing to confirm.
    if (errorName(error) === 'UnknownOperationException') return []
    if (errorName(error) === 'NotFoundException')
      return [
        problem(
          `Alarms go to ${name}, which does not exist, so they reach nobody`,
          'set `monitoring: { topic }` to a topic that exists, and deploy',
        ),
      ]
    const what = `Cannot tell whether anyone subscribes to ${name}`
    // A denial does not count, because the topic can be another team's, and our grants cover only `monitoring.topic`.
    return [
      isDenied(error)
        ? unknown(what, `allow your role sns:GetTopicAttributes on ${arn}`)
        : unknown(`${what}: ${errorLine(error, options)}`),
    ]
  }
}

function judgeSubscriptions(name: string, arn: string, attributes: Record<string, string>): Answer {
  const confirmed = Number(attributes['SubscriptionsConfirmed'])
  const pending = Number(attributes['SubscriptionsPending'] ?? 0)
  if (Number.isNaN(confirmed)) return unknown(`SNS did not say whether anyone subscribes to ${name}`)
  if (confirmed > 0) {
    const what = `${name} has ${plural(confirmed, 'confirmed subscription')}`
    return pending > 0 ? warning(`${what}, and ${pending} that nobody has confirmed`, CONFIRM) : ok(what)
  }
  if (pending > 0)
    return problem(`Nobody has confirmed a subscription to ${name}, so its alarms reach nobody`, CONFIRM)
  const subscribe = awsCommand(
    `sns subscribe --topic-arn ${arn} --protocol email --notification-endpoint <address>`,
  )
  return problem(
    `${name} has no subscription, so its alarms reach nobody. SNS deletes one that is not confirmed within 48 hours`,
    `subscribe with \`${subscribe}\`, and ${CONFIRM}`,
  )
}

/** https://docs.aws.amazon.com/sns/latest/api/API_GetTopicAttributes.html @throws the SDK's error */
async function readAttributes({ settings }: AwsClients, TopicArn: string): Promise<Record<string, string>> {
  // Imported lazily, because only an app with a topic needs this client.
  const { GetTopicAttributesCommand, SNSClient } = await import('@aws-sdk/client-sns')
  using sns = disposable(withCallNames(new SNSClient(settings)))
  return (await sns.send(new GetTopicAttributesCommand({ TopicArn }))).Attributes ?? {}
}
