import type { Mutant } from './mutated-copy.js'

/** The safeguards of the constructs. */
export const CONSTRUCT_MUTANTS: readonly Mutant[] = [
  {
    without: "staying on the classic bus in a migration's `listen` step",
    file: 'lib/cdk/bus.ts',
    text: " && migration !== 'listen'",
    instead: '',
    killedBy: 'test/cdk/custom-bus.unit.test.ts',
  },
  {
    without: "assuming that a user's own mapping may ignore partial responses",
    file: 'lib/cdk/consumer/handler.ts',
    text: 'hasOwnMapping ? ENVIRONMENT.consumerQueueArn : ',
    instead: '',
    killedBy: 'test/cdk/consumer/own-queue.unit.test.ts',
  },
  {
    without: 'a day of retries for a subscriber',
    file: 'lib/cdk/consumer/subscriber.ts',
    text: 'MaxEventAgeInSeconds: DAY',
    instead: 'MaxEventAgeInSeconds: 300',
    killedBy: 'test/cdk/consumer/subscriber.unit.test.ts',
  },
  {
    without: 'creating subscribers one at a time',
    file: 'lib/cdk/consumer/subscriber.ts',
    text: 'all.slice(0, all.indexOf(subscriber))',
    instead: 'all.slice(0, 0)',
    killedBy: 'test/cdk/consumer/subscriber.unit.test.ts',
  },
  {
    without: 'a new ID for a subscriber that is replaced',
    file: 'lib/cdk/consumer/subscriber.ts',
    text: "? 'FromEarliest' : ''",
    instead: "? '' : ''",
    killedBy: 'test/cdk/consumer/subscriber.unit.test.ts',
  },
  {
    without: 'permissions on both buses of a migration',
    file: 'lib/cdk/delivery.ts',
    text: 'if (customEventBus !== undefined) grantPublish',
    instead: 'if (customEventBus !== undefined && publishesToCustomBus(resources)) grantPublish',
    killedBy: 'test/cdk/custom-bus.unit.test.ts',
  },
  {
    without: "CloudWatch in the alarm topic's policy",
    file: 'lib/cdk/monitoring/outbox-monitoring.ts',
    text: 'allowAlarms(this, settings.topic)',
    instead: '',
    killedBy: 'test/cdk/monitoring/topic-policy.unit.test.ts',
  },
  {
    without: 'turning off batch bisection for `strictOrder`',
    file: 'lib/cdk/relay.ts',
    text: 'bisectBatchOnError: !strictOrder',
    instead: 'bisectBatchOnError: strictOrder || !strictOrder',
    killedBy: 'test/cdk/relay.unit.test.ts',
  },
  {
    without: "the stream filter of the relay's mapping",
    file: 'lib/cdk/relay.ts',
    text: 'filters: [FilterCriteria.filter(freshRowsOfThisRegion())],',
    instead: 'filters: freshRowsOfThisRegion() === undefined ? [] : undefined,',
    killedBy: 'test/guarantees/faults/rows-updated-or-deleted.int.test.ts',
  },
  {
    without: 'strictOrder by default on a custom bus',
    file: 'lib/cdk/transactional-outbox-props.ts',
    text: 'publishesToCustomBus(props) && relay.parallelizationFactor === 1',
    instead: 'false',
    killedBy: 'test/cdk/consumer/subscriber.unit.test.ts',
  },
  {
    without: 'denying a put outside a transaction to operators too',
    file: 'lib/cdk/guards/guards.ts',
    text: '? fromRoles(table) :',
    instead: '? fromOtherRoles(table, workers) :',
    killedBy: 'test/cdk/guards/guards.unit.test.ts',
  },
]
