// The alarm of a shared keeper is among the alarms of each consumer that the keeper serves.

import { Intrinsic, Reference, Stack, Tokenization } from 'aws-cdk-lib'
import type { Alarm, IAlarmAction } from 'aws-cdk-lib/aws-cloudwatch'
import type { Construct } from 'constructs'
import type { AlarmPlan } from './alarm-plan.js'
import type { AlarmOwner } from './description.js'
import { makeAlarm, ownerName } from './make-alarms.js'

/** For each state. https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/API_PutMetricAlarm.html */
const MAX_ACTIONS = 5

const TOO_MANY_ACTIONS = `The consumers that share this keeper give its alarm more than ${MAX_ACTIONS} actions, which CloudWatch does not allow. Use fewer topics, or set \`compact: false\` on the later consumers.`

const alarms = new WeakMap<Construct, Alarm>()

/** Returns the scope's alarm, and creates it for the first consumer that asks. */
export function sharedAlarm(scope: Construct, owner: AlarmOwner, name: string, plan: AlarmPlan): Alarm {
  const known = alarms.get(scope)
  if (known !== undefined) return known
  const alarm = makeAlarm(scope, { ...owner, name: ownerName(scope) }, name, plan)
  for (const method of ['addAlarmAction', 'addOkAction', 'addInsufficientDataAction'] as const)
    alarm[method] = withoutRepeats(alarm, alarm[method].bind(alarm))
  alarms.set(scope, alarm)
  return alarm
}

type AddActions = (...actions: IAlarmAction[]) => void

/** An app that adds an action to the alarms of every consumer would give this one more than CloudWatch allows. */
function withoutRepeats(alarm: Alarm, add: AddActions): AddActions {
  const arns = new Set<string>()
  alarm.node.addValidation({ validate: () => (arns.size > MAX_ACTIONS ? [TOO_MANY_ACTIONS] : []) })
  return (...actions) => {
    for (const config of actions.map((action) => action.bind(alarm, alarm))) {
      const arn = comparable(alarm, config.alarmActionArn)
      if (!arns.has(arn)) add({ bind: () => config })
      arns.add(arn)
    }
  }
}

/** Each call of `Fn.importValue` makes a new token, even for the same export. A resource's reference is always the same. */
function comparable(alarm: Alarm, arn: string): string {
  const token = Tokenization.reverse(arn, { failConcat: false })
  return token instanceof Intrinsic && !Reference.isReference(token)
    ? JSON.stringify(Stack.of(alarm).resolve(arn))
    : arn
}
