// Checks the queue that the construct makes, after aspects and overrides. `user-queue.ts` does that for the app's own.

import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { IConstruct } from 'constructs'
import { finalDuration, finalProperty, isDecidedAtDeployment } from '../synth/final-values.js'
import { type Finding, overrideFindings } from '../synth/validation.js'
import { validateHold } from './hold.js'
import { type GivenQueueProps, type QueueSettings, UNKNOWN_TIMEOUT, validateQueue } from './queues.js'
import type { TriesOptions } from './retry.js'

/** The queue's visibility timeout is read only here, because its default is derived from the final settings. */
export function checkFinalQueue(
  { queue, mapping }: { readonly queue: IConstruct; readonly mapping: IConstruct },
  props: GivenQueueProps,
  settings: QueueSettings & TriesOptions & { readonly handlerFunction?: IFunction },
): Finding[] {
  const timeout = settings.handlerFunction && finalProperty(settings.handlerFunction, 'timeout')
  if (isDecidedAtDeployment(timeout) && props.visibilityTimeout === undefined)
    return overrideFindings([UNKNOWN_TIMEOUT], false)
  // The settings have a default in place of each value that only the deployment knows.
  const isCertain = !isDecidedAtDeployment([
    timeout,
    finalProperty(queue, 'visibilityTimeout'),
    finalProperty(queue, 'messageRetentionPeriod'),
    finalProperty(mapping, 'maximumBatchingWindowInSeconds'),
  ])
  const visibilityTimeout = finalDuration(queue, 'visibilityTimeout') ?? settings.visibilityTimeout
  const errors = [...validateQueue(props, { ...settings, visibilityTimeout }), ...validateHold(settings)]
  return overrideFindings(errors, isCertain)
}
