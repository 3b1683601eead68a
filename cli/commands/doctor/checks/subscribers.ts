// Checks that events get from a v2 bus to its consumers. These checks report nothing if there is no custom bus.

import { ignoreDenials } from '../../denied-reads.js'
import { isDenied } from '../../errors.js'
import { awsCommand, inlineCommand } from '../../printed-command.js'
import type { Subscriber } from '../../shared/aws/custom-bus.js'
import { outboxBuses } from '../../shared/aws/outbox-buses.js'
import { queueDepth, queueUrl } from '../../shared/aws/queues.js'
import { plural } from '../../text.js'
import {
  type Answer,
  type Check,
  ok,
  problem,
  sendMissedAdvice,
  undoManualChange,
  unknown,
} from '../check.js'
import type { DoctorContext } from '../context.js'

export const subscriberStates: Check = {
  name: 'subscribers',
  run: async (context) => {
    const { custom } = outboxBuses(context.outbox)
    if (custom === undefined) return []
    const { all, inStack, foreign } = await context.subscribers()
    const onBus = [...all, ...foreign].filter(({ eventBusArn }) => eventBusArn === custom)
    const { routes = [] } = (await context.consumers().catch(() => undefined)) ?? {}
    const isOurs = ({ arn, targetArn }: Subscriber): boolean =>
      inStack.includes(arn) || routes.some(({ queueArn }) => queueArn === targetArn)
    const findings = [
      ...inStack
        .filter((wanted) => !all.some(({ arn }) => arn === wanted))
        .map((arn) =>
          problem(
            `The subscriber ${arn} was deleted, so its consumer gets no events`,
            `${undoManualChange(context.outbox)}; ${sendMissedAdvice()}`,
          ),
        ),
      ...onBus.filter(({ state }) => state !== 'RUNNING').map((one) => notRunning(one, isOurs(one))),
    ]
    const elsewhere = foreign.length > 0 ? `, ${foreign.length} in other accounts` : ''
    return findings.length > 0 ? findings : ok(`${onBus.length} running${elsewhere}`)
  },
}

/** On a shared bus, a subscriber from another stack may have nothing to do with this outbox. */
export function notRunning({ arn, name, state }: Subscriber, isOurs: boolean): Answer {
  const [what, fix] =
    state === 'REVOKED'
      ? [`${name} was revoked, so it gets no events`, "ask the bus's owner for access, then create it again"]
      : [
          `${name} is paused, and loses events that outlive the bus's retention`,
          `\`${awsCommand(`eventsv2 update-subscriber --subscriber-arn ${arn} --state RUNNING`)}\``,
        ]
  return isOurs ? problem(what, fix) : unknown(`${what}. It might not consume this outbox`, fix)
}

export const undeliveredEvents: Check = {
  name: 'undelivered events',
  run: async (context) => {
    const { custom } = outboxBuses(context.outbox)
    if (custom === undefined) return []
    const { all } = await context.subscribers()
    const queues = all
      .filter(({ eventBusArn }) => eventBusArn === custom)
      .map((subscriber) => ({
        owner: subscriber.name,
        arn: async () => (await context.subscriberDetails(subscriber)).undeliveredArn,
      }))
    return checkUndelivered(context, queues, `fix the cause, then run ${inlineCommand('recover <consumer>')}`)
  },
}

interface UndeliveredQueue {
  /** The name of the subscriber or rule. */
  readonly owner: string
  readonly arn: () => Promise<string | undefined>
}

/** Reports queues that are missing or not empty. If the caller may not read one queue, the others are still checked. */
export async function checkUndelivered(
  { clients }: DoctorContext,
  queues: readonly UndeliveredQueue[],
  fix: string,
): Promise<Answer[]> {
  const findings: Answer[] = []
  const denied: string[] = []
  for (const { owner, arn: findArn } of queues)
    try {
      const arn = await findArn()
      if (arn === undefined) continue
      // No grant covers a plain target's queue, and the check `consumers` counts a consumer's too.
      const count = await ignoreDenials(() => queueDepth(clients, queueUrl(clients, arn)))
      if (count === null)
        findings.push(
          problem(`${owner} drops what it cannot deliver, because ${arn} is gone`, 'create the queue again'),
        )
      else if (count > 0) findings.push(problem(`${owner} has ${plural(count, 'message')} in ${arn}`, fix))
    } catch (error) {
      if (!isDenied(error)) throw error
      denied.push(owner)
    }
  if (denied.length > 0)
    findings.push(
      unknown(
        `You lack permission to check ${denied.join(', ')}`,
        'call `grantReplay(role)` on each consumer',
      ),
    )
  return findings.length > 0 ? findings : [ok('none')]
}
