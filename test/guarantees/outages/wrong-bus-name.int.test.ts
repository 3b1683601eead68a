import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { HOUR, MINUTE } from '../set-up.js'
import { addToRoles, setVariables } from './admin-changes.js'
import { expectSettled } from './expectations.js'
import { advanceTo, CALM, setUpOutage } from './set-up.js'

// PutEvents to a missing bus would report success and drop the events. Nothing is sent while the name is wrong, so
// there are no duplicates.
it.each([
  ['that does not exist', true, 'ResourceNotFoundException'],
  ['that they may not use', false, 'AccessDeniedException'],
])(
  'every event is delivered after the functions were pointed for hours at a bus %s',
  async (_, mayUseIt, code) => {
    const setup = await setUpOutage({
      props: () => ({
        relay: { maxRecordAge: Duration.minutes(2) },
        sweeper: { interval: Duration.minutes(10) },
      }),
      local: { streams: { shards: 1 } },
    })
    const { cloud, writer, watch, relay, sweeper } = setup
    // Waits for the first sweep to end, so that every later check of the bus uses the wrong name.
    await cloud.quiet()
    const right = cloud.attribute('Shop/Outbox/EventBus', 'Arn')
    const wrong = `${right}-missing`
    if (mayUseIt) addToRoles(setup, { Effect: 'Allow', Action: 'events:*', Resource: wrong })
    for (const path of [relay, sweeper]) await setVariables(setup, path, { [ENVIRONMENT.eventBusArn]: wrong })
    const begin = cloud.clock.now()
    // The mapping gives up on the early events, and still has the late ones when the name is corrected.
    for (const at of [0, 3 * HOUR - MINUTE]) {
      await advanceTo(cloud, begin + at)
      await writer.keepWriting(CALM, MINUTE)
    }
    expect(watch.accepted).toEqual([])
    const busChecks = cloud
      .calls({ operation: 'DescribeEventBus' })
      .filter(({ at, caller }) => at.getTime() > begin && caller.kind === 'function')

    for (const path of [relay, sweeper]) await setVariables(setup, path, { [ENVIRONMENT.eventBusArn]: right })
    await cloud.clock.advance('30m')
    await expectSettled(setup)
    expect(new Set(busChecks.map(({ caller, errorCode }) => `${caller.name} ${errorCode}`))).toEqual(
      new Set([relay, sweeper].map((path) => `${cloud.logicalId(path)} ${code}`)),
    )
  },
)
