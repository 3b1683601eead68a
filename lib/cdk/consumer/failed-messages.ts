// A failed message must stay in its queue, and then in the dead-letter queue until the keeper moves it. These checks read
// the final resources, whether the app or the construct has made them.

import { Duration } from 'aws-cdk-lib'
import type { IConstruct } from 'constructs'
import { QUEUE_RETENTION } from '../queue.js'
import { finalDuration, finalProperty, isDecidedAtDeployment, member } from '../synth/final-values.js'
import { DAY_SECONDS, errorIf, type Finding, seconds } from '../synth/validation.js'
import type { ConsumerRetrySettings } from './retry.js'

/** https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SetQueueAttributes.html */
const SQS_DEFAULT_RETENTION = Duration.days(4)

export function retentionOf(queue: IConstruct): Duration {
  return finalDuration(queue, 'messageRetentionPeriod') ?? SQS_DEFAULT_RETENTION
}

export function deadLetterRetention({ keepDeadLettersFor }: ConsumerRetrySettings): Duration {
  return Duration.seconds(Math.min(seconds(QUEUE_RETENTION), seconds(keepDeadLettersFor ?? QUEUE_RETENTION)))
}

export function checkFailedMessages(
  { mapping, deadLetterQueue }: { readonly mapping: IConstruct; readonly deadLetterQueue: IConstruct },
  retry: ConsumerRetrySettings,
): Finding[] {
  return [
    ...checkPartialResponses(mapping),
    ...checkRetention(deadLetterQueue, seconds(deadLetterRetention(retry))),
    ...checkRedrivePolicy(deadLetterQueue),
  ]
}

function checkPartialResponses(mapping: IConstruct): Finding[] {
  const types = finalProperty(mapping, 'functionResponseTypes')
  if (member(types, '0') === 'ReportBatchItemFailures') return []
  return [
    errorIf(!isDecidedAtDeployment(types), {
      id: 'ownMappingResponses',
      text: `Expected \`reportBatchItemFailures: true\` on the event source mapping at '${mapping.node.path}'. Without it, Lambda deletes the messages that the function reports as failed. Set it and deploy, before you set that option in \`createConsumer\`.`,
    }),
  ]
}

function checkRetention(deadLetterQueue: IConstruct, wanted: number): Finding[] {
  const isKnown = !isDecidedAtDeployment(finalProperty(deadLetterQueue, 'messageRetentionPeriod'))
  const actual = seconds(retentionOf(deadLetterQueue))
  if (isKnown && actual === wanted) return []
  const got = isKnown ? `${actual} seconds` : 'a value that only the deployment knows'
  const period =
    wanted % DAY_SECONDS === 0 ? `Duration.days(${wanted / DAY_SECONDS})` : `Duration.seconds(${wanted})`
  return [
    errorIf(isKnown, {
      id: 'overridden',
      text: `Expected the dead-letter queue at '${deadLetterQueue.node.path}' to have \`retentionPeriod: ${period}\`, got ${got}. \`retry\` relies on that to keep dead letters for as long as it promises. If an aspect sets it, make the aspect skip this queue. To keep them for less time, set \`retry.keepDeadLettersFor\`.`,
    }),
  ]
}

/** SQS cannot show a message without counting a receive, so a dead-letter queue must have no redrive policy. */
function checkRedrivePolicy(deadLetterQueue: IConstruct): Finding[] {
  const policy = finalProperty(deadLetterQueue, 'redrivePolicy')
  if (policy === undefined) return []
  // A policy without a target of its own is a condition, which may leave the policy out.
  return [
    errorIf(member(policy, 'deadLetterTargetArn') !== undefined, {
      id: 'deadLettersMoveOn',
      text: `The dead-letter queue at '${deadLetterQueue.node.path}' has a dead-letter queue of its own. Each command that reads the dead letters counts as a receive, so SQS moves them on. There they expire, no alarm counts them, and \`outbox list\` and \`redrive\` cannot find them. Remove that queue's \`deadLetterQueue\`.`,
    }),
  ]
}
