import { Names, Stack } from 'aws-cdk-lib'
import {
  Alarm,
  ComparisonOperator,
  type Dashboard,
  type IAlarmAction,
  TreatMissingData,
} from 'aws-cdk-lib/aws-cloudwatch'
import { Construct } from 'constructs'
import { acknowledgeFindings } from '../synth/cdk-nag.js'
import { giveWay } from '../synth/give-way.js'
import { assertPropTypes, invalidConfiguration } from '../synth/validation.js'
import type { AlarmPlan } from './alarm-plan.js'
import {
  alarmPeriods,
  archiveDelayAlarm,
  busDeadLettersAlarm,
  type ConsumerAlarms,
  consumerAlarms,
  type OutboxAlarms,
  outboxAlarms,
  subscriberAlarms,
} from './alarms.js'
import { ConsumerRow, outboxDashboard } from './dashboard.js'
import { heartbeatMetric } from './heartbeat.js'
import {
  MONITORING_PROP_TYPES,
  type MonitoredConsumer,
  type MonitoringSettings,
  monitoringSettings,
  type OutboxMonitoringProps,
  validateMonitoring,
} from './monitoring-props.js'
import { retryAlarms } from './retry-alarms.js'
import { alarmTopicArn, allowAlarmsKey, keepTopicExport } from './topic.js'
import { allowAlarms } from './topic-policy.js'

/** An alarm's name has at most 255 characters. This leaves room for the suffix that follows the owner's name. */
const OWNER_MAX_CHARACTERS = 200

/**
 * Creates the alarms for an outbox and its consumers, and an optional dashboard. `TransactionalOutbox` creates one for
 * you unless you set `monitoring: false`. Each alarm's description points to its section in docs/operations.md.
 *
 * @throws OutboxError INVALID_CONFIGURATION naming the property, the rule and the value
 */
export class OutboxMonitoring extends Construct {
  /** The outbox's alarms. Use them to add actions or to build a composite alarm. */
  readonly alarms: OutboxAlarms
  /** The dashboard, if you set `dashboard: true`. It follows the flow of events from top to bottom, on one screen. */
  readonly dashboard?: Dashboard
  readonly #settings: MonitoringSettings
  readonly #consumerRow: ConsumerRow
  readonly #consumers = new Map<MonitoredConsumer, ConsumerAlarms>()

  constructor(scope: Construct, id: string, props: OutboxMonitoringProps) {
    super(scope, id)
    assertPropTypes(this, props, MONITORING_PROP_TYPES)
    const { outbox } = props
    const settings = monitoringSettings(props)
    const errors = validateMonitoring(this, outbox, settings)
    if (errors.length > 0) throw invalidConfiguration(this, errors)

    if (settings.topic !== undefined) {
      allowAlarms(this, settings.topic)
      allowAlarmsKey(this, settings.topic)
      keepTopicExport(settings.topic)
    }
    this.#settings = settings
    this.#consumerRow = new ConsumerRow(Stack.of(this))
    const periods = alarmPeriods(outbox.sweepInterval, settings.lasting)
    const heartbeat = heartbeatMetric(this, outbox, periods.sweep)
    acknowledgeFindings(this)
    this.alarms = {
      ...this.#make(this, outbox.outboxName, outboxAlarms(outbox, settings, periods, heartbeat)),
      ...(outbox.archiveBucket === undefined
        ? {}
        : this.#make(this, outbox.outboxName, { archiveDelay: archiveDelayAlarm(outbox, periods) })),
      ...(outbox.eventBusDeadLetterQueue === undefined
        ? {}
        : this.#make(this, outbox.outboxName, {
            busDeadLetters: busDeadLettersAlarm(outbox.eventBusDeadLetterQueue),
          })),
    }
    if (!settings.dashboard) return
    this.dashboard = outboxDashboard(this, outbox, {
      alarms: Object.values(this.alarms),
      consumers: this.#consumerRow,
      heartbeat,
    })
  }

  /**
   * Adds alarms for a consumer's queues. `outbox.addConsumer` does this for you. The alarms are created inside the
   * consumer, in its stack. A second call returns the same alarms.
   */
  monitorConsumer(consumer: MonitoredConsumer): ConsumerAlarms {
    const known = this.#consumers.get(consumer)
    if (known !== undefined) return known
    const owner = Names.uniqueResourceName(consumer, { maxLength: OWNER_MAX_CHARACTERS, separator: '-' })
    const { consumerName, subscriber, retries } = consumer
    const scope = new Construct(consumer, 'Alarms')
    const { topic } = this.#settings
    if (topic !== undefined && Stack.of(scope).account !== Stack.of(this).account) allowAlarms(scope, topic)
    const alarms = {
      ...this.#make(scope, owner, consumerAlarms(consumer)),
      ...(retries === undefined ? {} : this.#make(scope, owner, retryAlarms(consumer, retries))),
      ...(subscriber === undefined
        ? {}
        : this.#make(scope, owner, subscriberAlarms(consumerName, subscriber))),
    }
    this.#consumers.set(consumer, alarms)
    this.#consumerRow.add(consumer)
    return alarms
  }

  #make<Name extends string>(
    scope: Construct,
    owner: string,
    plans: Readonly<Record<Name, AlarmPlan>>,
  ): Readonly<Record<Name, Alarm>> {
    const made: Partial<Record<Name, Alarm>> = {}
    for (const name in plans) made[name] = makeAlarm(scope, { owner, name }, plans[name], this.#settings)
    return made as Record<Name, Alarm>
  }
}

/** Each alarm's name is the anchor of its section. A test checks that. */
const RUNBOOK = 'docs/operations.md'

/** Creates the alarm `<owner>-<name>`, so that a notification shows at once which outbox or consumer it is about. */
function makeAlarm(
  scope: Construct,
  { owner, name }: { readonly owner: string; readonly name: string },
  plan: AlarmPlan,
  { topic, notifyWhenOk }: Pick<MonitoringSettings, 'topic' | 'notifyWhenOk'>,
): Alarm {
  const anchor = kebabCase(name)
  const alarm = new Alarm(scope, `${name.charAt(0).toUpperCase()}${name.slice(1)}`, {
    alarmName: `${owner}-${anchor}`,
    alarmDescription: `${plan.meaning} ${RUNBOOK}#${anchor}`,
    metric: plan.metric,
    threshold: plan.threshold ?? 0,
    comparisonOperator: plan.comparison ?? ComparisonOperator.GREATER_THAN_THRESHOLD,
    evaluationPeriods: plan.periods ?? 1,
    datapointsToAlarm: plan.breaching ?? plan.periods ?? 1,
    treatMissingData: plan.missing ?? TreatMissingData.NOT_BREACHING,
  })
  if (plan.givesWay) giveWay(alarm, 'alarm')
  if (topic === undefined) return alarm
  const action: IAlarmAction = { bind: () => ({ alarmActionArn: alarmTopicArn(scope, topic) }) }
  alarm.addAlarmAction(action)
  if (notifyWhenOk) alarm.addOkAction(action)
  return alarm
}

/** Converts `oldestPendingAge` to `oldest-pending-age`. */
export function kebabCase(camelCase: string): string {
  return camelCase.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}
