import { systemClock } from '../../../lib/util/clock.js'
import { ignoreDenials } from '../denied-reads.js'
import { CliError } from '../errors.js'
import type { Feedback, Operation } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import { queueDepth, queueUrl } from '../shared/aws/queues.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { isSameQueue } from '../shared/deployment/consumer-queue.js'
import { findConsumersInStack } from '../shared/deployment/consumers-in-stack.js'
import type { Deployment, Scope } from '../shared/deployment/deployment.js'
import { findConsumers } from '../shared/deployment/find-consumers.js'
import { findForeignConsumers, findOwnOrForeign } from '../shared/deployment/foreign-consumers.js'
import { hasQueue } from '../shared/deployment/listeners.js'
import { type ConsumerRoute, listBusSubscribers } from '../shared/deployment/routes.js'
import { type FindRepeats, repeatsFor } from '../shared/outcomes/repeats.js'
import { moveFromQueue } from './move-letters.js'
import type { Recovered, RecoverPlan, RecoverRun } from './recover.js'
import { Tally } from './tally.js'

type Request = Pick<RecoverRun, 'name' | 'options'>

interface ClassicPlan extends RecoverPlan {
  readonly consumer: Consumer
  readonly patterns: readonly unknown[]
  readonly undeliveredUrl: string
}

/** Empties a rule's undelivered queue, which holds whole events, into its consumer's queue. That needs no outbox. */
export function recoverClassic(scope: Scope, run: Request): Operation<ClassicPlan, Recovered> {
  const { clients } = scope
  return {
    select: () => makePlan(scope, run),
    apply: async ({ consumer, patterns, undeliveredUrl }, feedback) => {
      const { isInterrupted, progress } = feedback
      const tally = new Tally(progress)
      await moveFromQueue({
        clients,
        leftover: { kind: 'undelivered queue', address: undeliveredUrl },
        consumer,
        patterns,
        findRepeats: await searchFormerInboxes(scope, run, consumer, feedback),
        // However old they are, the consumer would have got them if its queue had been reachable.
        includesOld: true,
        clock: systemClock,
        progress,
        tally,
        isInterrupted,
      })
      const { moved, left: kept, reasons } = tally
      const failures = reasons.map(({ why }) => ({ eventId: null, reason: why }))
      return { sent: moved, deleted: moved, kept, failures, complete: kept === 0 && !isInterrupted() }
    },
  }
}

async function makePlan(scope: Scope, run: Request): Promise<ClassicPlan> {
  const { name, options } = run
  const consumer = await findOwnOrForeign(scope, name, options)
  const route = await ignoreDenials(() => findRuleRoute(scope, run, consumer))
  const [arn] = route?.undeliveredArns ?? []
  if (route === undefined || arn === undefined)
    throw new CliError(
      `Consumer ${name} has no rule with an undelivered queue. If it has a subscriber, use the publisher's stack. Check --stack and --outbox, or run ${inlineCommand('doctor')}`,
    )
  const undeliveredUrl = await queueUrl(scope.clients, arn)
  const records = (await queueDepth(scope.clients, Promise.resolve(undeliveredUrl))) ?? 0
  return { name, records, consumer, patterns: route.patterns, undeliveredUrl }
}

async function findRuleRoute(
  scope: Scope,
  { options }: Request,
  consumer: Consumer,
): Promise<ConsumerRoute | undefined> {
  const fillsQueue = ({ queueArn }: ConsumerRoute): boolean => isSameQueue(queueArn, consumer.queueUrl)
  const own =
    scope.outbox === undefined ? undefined : (await findConsumers(scope, options)).routes.find(fillsQueue)
  const stack = consumer.foreignStack ?? options.consumerStack
  if (own !== undefined || stack === undefined) return own
  const { routes } = await findConsumersInStack(scope, stack)
  return routes.find((route) => fillsQueue(route) && route.listed.rule !== undefined)
}

/** Whether this names a consumer that hears another service through a rule. False if that cannot be read. */
export async function hasForeignRule(deployment: Deployment, { name, options }: Request): Promise<boolean> {
  try {
    const own = await findConsumers(deployment, options)
    const { consumerStack } = options
    if (consumerStack === undefined && [...own.routes, ...own.unread].some((one) => one.name === name))
      return false
    const { routes } = await (consumerStack === undefined
      ? findForeignConsumers(deployment, own, options)
      : findConsumersInStack(deployment, consumerStack))
    const subscribers = await listBusSubscribers(deployment)
    const named = routes.filter((route) => route.name === name)
    const hasSubscriber = subscribers.some(({ targetArn }) => hasQueue(named, targetArn))
    return !hasSubscriber && named.some(({ listed }) => listed.rule !== undefined)
  } catch {
    return false
  }
}

async function searchFormerInboxes(
  scope: Scope,
  { options }: Request,
  consumer: Consumer,
  feedback: Feedback,
): Promise<FindRepeats> {
  if (scope.outbox !== undefined) return repeatsFor({ deployment: scope, options }, consumer, feedback)
  if (consumer.inbox !== undefined)
    feedback.note(
      'Cannot look for a former inbox without an outbox. If you have renamed the consumer, an event may take effect again.',
    )
  return async () => new Map()
}
