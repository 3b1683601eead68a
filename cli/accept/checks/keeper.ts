// A keeper checks its consumer's rule. If it may not read the rule, it only logs a warning, so no alarm would show that.

import {
  DisableRuleCommand,
  EventBridgeClient,
  ListTargetsByRuleCommand,
  PutTargetsCommand,
  RemoveTargetsCommand,
} from '@aws-sdk/client-eventbridge'
import { parseRuleArn } from '../../../lib/util/rule-arn.js'
import { CannotRun, type Check, type CheckContext } from '../check.js'
import { isFiring, METRIC_DELAY, stateOf } from './cloudwatch.js'
import { alarmOf, EVALUATION, valuesOf } from './consumer-alarms.js'
import { type Patience, poll, shared } from './context.js'
import { SETTLE_TIME } from './probe.js'
import { invokeScheduled } from './schedules.js'

const DEPENDENTS = [
  'lib/destination/connection-check.ts',
  'lib/cdk/consumer/connection.ts',
  'lib/cdk/consumer/keeper-function.ts',
  'docs/guarantees.md',
]

/** They share a keeper. Only the rule of `Disconnected` is ever broken. */
type Consumer = 'Stopped' | 'Disconnected'

/** A metric that exists shows a new value sooner than its first. */
const NEXT_VALUE: Patience = { ...METRIC_DELAY, within: 180 }

/** How many runs have found a fault, according to the metric that `consumer-stalled` reads. */
async function reports(context: CheckContext, consumer: Consumer): Promise<number> {
  const values = await valuesOf(context, await alarmOf(context, `${consumer}Stalled`), 'cut')
  return values.reduce((sum, value) => sum + value, 0)
}

async function isReported(context: CheckContext, patience: Patience): Promise<boolean> {
  const before = await reports(context, 'Disconnected')
  await context.clock.sleep(SETTLE_TIME)
  await invokeScheduled(context, 'KeeperSchedule', 'RequestResponse')
  return poll(context, patience, async () => (await reports(context, 'Disconnected')) > before, Boolean)
}

function ruleOf({ output }: CheckContext): { EventBusName: string | undefined; Rule: string | undefined } {
  const { bus, name } = parseRuleArn(output('DisconnectedRule')) ?? {}
  return { EventBusName: bus, Rule: name }
}

function assertChanged({ FailedEntries = [] }: { readonly FailedEntries?: readonly object[] }): void {
  if (FailedEntries.length > 0)
    throw new CannotRun(`EventBridge did not change the rule's target. ${JSON.stringify(FailedEntries)}`)
}

/** Removes the rule's target for a while, and returns whether the keeper reported that. */
const lostTarget = shared(async (context): Promise<boolean> => {
  const rule = ruleOf(context)
  const events = context.client(EventBridgeClient)
  const { Targets = [] } = await events.send(new ListTargetsByRuleCommand(rule))
  assertChanged(
    await events.send(new RemoveTargetsCommand({ ...rule, Ids: Targets.flatMap(({ Id }) => Id ?? []) })),
  )
  const wasReported = await isReported(context, METRIC_DELAY)
  assertChanged(await events.send(new PutTargetsCommand({ ...rule, Targets })))
  return wasReported
})

/** Long enough for the reports of other runs to show, once one has. Milliseconds. */
const LATE_REPORTS = 60_000

const BOTH_REPORTED = 'both reported'

/** Breaks the rule in two ways, and says what the keeper reported. The rule stays disabled. */
const brokenRule = shared(async (context): Promise<string> => {
  if (!(await lostTarget(context))) return 'the lost target was not reported'
  await context.clock.sleep(LATE_REPORTS)
  const { EventBusName, Rule: Name } = ruleOf(context)
  await context.client(EventBridgeClient).send(new DisableRuleCommand({ EventBusName, Name }))
  return (await isReported(context, NEXT_VALUE)) ? BOTH_REPORTED : 'the disabled rule was not reported'
})

export const KEEPER_CHECKS: readonly Check[] = [
  {
    id: 'keeper-rule-broken',
    kind: 'requirement',
    assumption:
      "A shared keeper finds a consumer's rule in its schedule's input, and may read it. It reports a lost target and a disabled rule in the metric that the alarm reads.",
    dependents: DEPENDENTS,
    expected: BOTH_REPORTED,
    run: brokenRule,
  },
  {
    id: 'keeper-rule-intact',
    kind: 'requirement',
    assumption:
      "A keeper finds its consumer's queue among the targets of a working rule, and reports nothing, even if it also serves a disconnected consumer.",
    dependents: DEPENDENTS,
    expected: 'nothing reported',
    run: async (context) => {
      const reportsShow = await lostTarget(context)
      await context.clock.sleep(LATE_REPORTS)
      if ((await reports(context, 'Stopped')) > 0) return 'a working rule was reported as disconnected'
      if (!reportsShow) throw new CannotRun('A broken rule is not reported either. See keeper-rule-broken.')
      return 'nothing reported'
    },
  },
  {
    id: 'alarm-consumer-disconnected',
    kind: 'requirement',
    assumption: 'The alarm `consumer-stalled` fires after the keeper has reported a broken rule twice.',
    dependents: ['lib/cdk/monitoring/stalled-alarm.ts', 'docs/alarms.md'],
    expected: 'ALARM',
    run: async (context) => {
      if ((await brokenRule(context)) !== BOTH_REPORTED)
        throw new CannotRun('The broken rule was not reported twice. See keeper-rule-broken.')
      const alarm = await poll(context, EVALUATION, () => alarmOf(context, 'DisconnectedStalled'), isFiring)
      return stateOf(alarm, 'ALARM')
    },
  },
]
