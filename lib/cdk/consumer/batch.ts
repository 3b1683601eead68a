import { Duration } from 'aws-cdk-lib'
import type { ConsumerDefinition } from '../../consumer/setup/define-consumer.js'
import { MIN_MAPPING_CONCURRENCY } from '../queue.js'
import { seconds } from '../synth/validation.js'
import type { GivenConsumerProps } from './consumer-settings.js'
import { type GivenQueueProps, MAX_BATCH_WITHOUT_WINDOW } from './queues.js'
import { userMapping } from './user-queue.js'

/** The sizes of a batch consumer's mapping: full batches, and few invocations, because those conflict on a shared item. */
export function batchSizes({ batch }: ConsumerDefinition, props: GivenConsumerProps): GivenQueueProps {
  const { queue, handler, maxBatchingWindow = Duration.seconds(1) } = props
  if (batch === undefined || (queue && handler && userMapping(queue, handler))) return {}
  const largest = seconds(maxBatchingWindow) === 0 ? MAX_BATCH_WITHOUT_WINDOW : Infinity
  return {
    batchSize: props.batchSize ?? Math.min(batch.maxEvents, largest),
    maxBatchingWindow,
    maxConcurrency: props.maxConcurrency ?? MIN_MAPPING_CONCURRENCY,
  }
}
