// Synthesises consumers, and returns what a simulation needs from their template.

import { App, Duration, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { OutboxConsumer, RateLimit } from 'serverless-outbox/cdk'
import type { ConsumerDefinition } from '../../../lib/index.js'
import { handlerFunction } from '../cdk/consumer-stack.js'
import type { AlarmProperties } from '../cdk/monitored-stack.js'
import { variablesAsText } from '../cdk/template-variables.js'

/** Times are seconds. */
export interface DeploySettings {
  /** How many consumers there are. They are all alike, and share the rate limit. @default 1 */
  readonly consumers?: number
  readonly rate?: readonly [events: number, perSeconds: number]
  readonly handlerTime?: number
  /** @default 30 */
  readonly timeout?: number
  readonly batchSize?: number
  readonly batchingWindow?: number
  readonly maxConcurrency?: number
  readonly fifo?: boolean
  readonly giveUpAfter?: number
  readonly backlogAlarmAfter?: number
  /** @default false */
  readonly hasAlarms?: boolean
}

/** Lambda starts with five pollers, and goes down to two while a queue is quiet. */
const POLLERS_WITHOUT_LIMIT = 3

const duration = (seconds: number | undefined) =>
  seconds === undefined ? undefined : Duration.seconds(seconds)

export function deployConsumers(definition: ConsumerDefinition, settings: DeploySettings) {
  const { consumers = 1, rate, timeout = 30, batchSize, fifo, giveUpAfter, hasAlarms } = settings
  const stack = new Stack(new App({ context: { 'aws:cdk:disable-asset-staging': true } }), 'Shop')
  const eventBus = new EventBus(stack, 'Bus')
  const rateLimit =
    rate &&
    new RateLimit(stack, 'Limit', {
      events: rate[0],
      per: Duration.seconds(rate[1]),
      handlerTime: duration(settings.handlerTime),
    })
  const names = Array.from({ length: consumers }, (_, index) => `C${index}`)
  for (const name of names)
    new OutboxConsumer(stack, name, definition, {
      ...{ eventBus, rateLimit, batchSize, fifo, source: 'shop', consumerName: name },
      maxBatchingWindow: duration(settings.batchingWindow),
      maxConcurrency: settings.maxConcurrency,
      handler: handlerFunction(stack, `F${name}`, { timeout: Duration.seconds(timeout) }),
      retry: giveUpAfter === undefined ? undefined : { giveUpAfter: Duration.seconds(giveUpAfter) },
      backlogAlarmAfter: duration(settings.backlogAlarmAfter),
      monitoring: hasAlarms ? {} : false,
    })
  const template = Template.fromStack(stack)
  const resources = Object.entries(template.toJSON()['Resources'])
  const find = (id: string) =>
    Object(resources.find(([name]) => new RegExp(`^${id}[\\dA-F]{8}$`).test(name))?.[1]).Properties
  const allAlarms = Object.values(template.findResources('AWS::CloudWatch::Alarm'))
  return names.map((name) => {
    const { BatchSize, MaximumBatchingWindowInSeconds, ScalingConfig } = find(`${name}Mapping`)
    const { VisibilityTimeout, RedrivePolicy } = find(`${name}Queue`)
    const environment = variablesAsText(find(`F${name}`).Environment.Variables)
    const arn = fifo ? 'queue.fifo' : 'queue'
    for (const variable of Object.keys(environment))
      if (variable.endsWith('_QUEUE_ARN')) environment[variable] = arn
    return {
      environment,
      batchSize: Number(BatchSize),
      batchingWindow: Number(MaximumBatchingWindowInSeconds ?? 0),
      invocations: Number(ScalingConfig?.MaximumConcurrency ?? POLLERS_WITHOUT_LIMIT),
      queue: { arn, visibilitySeconds: VisibilityTimeout, maxReceiveCount: RedrivePolicy.maxReceiveCount },
      /** By the last part of their names, such as `consumer-stalled`. */
      alarms: new Map(
        allAlarms.flatMap(({ Properties }): [string, AlarmProperties][] => {
          const [, kind] = new RegExp(`\\b${name}-[\\dA-F]{8}-(.+)`).exec(Properties.AlarmName) ?? []
          return kind === undefined ? [] : [[kind, Properties]]
        }),
      ),
    }
  })
}
