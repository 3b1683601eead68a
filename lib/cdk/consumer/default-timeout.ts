// Gives a timeout to a consumer's function that sets none. Lambda's 3 seconds would end a slow call at every try, although
// that call may have had its effect each time.

import { Duration, Lazy } from 'aws-cdk-lib'
import { CfnFunction, type Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { propertyOverrides } from '../synth/cdk-internals.js'
import { resourceOf } from '../synth/resource-type.js'
import { seconds } from '../synth/validation.js'
import type { ConsumerSettings } from './consumer-settings.js'
import { validateHold } from './hold.js'
import { type ConsumerQueues, type GivenQueueProps, LAMBDA_DEFAULT_TIMEOUT, validateQueue } from './queues.js'

const USUAL_SECONDS = 30

/**
 * The default is a lazy override, and the resource's own property stays unset. So an aspect that only fills in a missing
 * timeout still finds it missing, and an override of the app replaces ours.
 *
 * @param settingsWith returns the final settings that the consumer would have with a timeout
 */
export function setDefaultTimeout(
  fn: LambdaFunction,
  props: GivenQueueProps,
  { calculatesVisibility }: ConsumerQueues,
  settingsWith: (timeout: Duration) => ConsumerSettings,
): void {
  const resource = resourceOf(fn, CfnFunction)
  if (resource === undefined || resource.timeout !== undefined || 'Timeout' in propertyOverrides(resource))
    return
  const fits = (timeout: number): boolean => {
    const settings = settingsWith(Duration.seconds(timeout))
    return [...validateQueue(props, settings), ...validateHold(settings)].length === 0
  }
  const longestFitting = (): number | undefined => {
    // The app may have chosen its visibility timeout for Lambda's default.
    if (props.visibilityTimeout !== undefined || !calculatesVisibility()) return undefined
    // A longer timeout makes each crash take longer, and a short retention has no room for that.
    for (let timeout = USUAL_SECONDS; timeout > seconds(LAMBDA_DEFAULT_TIMEOUT); timeout -= 1)
      if (fits(timeout)) return timeout
    return undefined
  }
  resource.addPropertyOverride(
    'Timeout',
    Lazy.uncachedAny({ produce: () => resource.timeout ?? longestFitting() }),
  )
}
