import { App, Duration, Stack } from 'aws-cdk-lib'
import { Table } from 'aws-cdk-lib/aws-dynamodb'
import { expect, it } from 'vitest'
import { consumerSettings } from '../../../lib/cdk/consumer/consumer-settings.js'
import { handlerFunction, setUpConsumerStack } from '../../support/cdk/consumer-stack.js'
import { documentedProps } from '../documented-props.js'

const { documented, interfaces, optional } = documentedProps(
  new URL('../../../lib/cdk/consumer/', import.meta.url),
)
const stack = new Stack(new App(), 'Shop')
const settings = consumerSettings('TheId', {
  handler: handlerFunction(stack),
  allEventsOf: 'Order',
  inbox: { table: Table.fromTableName(stack, 'Orders', 'orders') },
})
const { inbox } = settings
const { consumer: added, outbox } = setUpConsumerStack()
const { hold, maxReceiveCount: heldReceiveCount } = consumerSettings('TheId', { hold: {} })
const { retry } = consumerSettings('TheId', { retry: true })

it.each<[string, string, string, unknown, unknown]>([
  ['ConsumerCommonProps', 'consumerName', "- the construct's id", settings.name, 'TheId'],
  ['ConsumerCommonProps', 'replays', 'false', settings.replays, false],
  ['ConsumerCommonProps', 'startFrom', "'latest'", settings.startFrom, 'latest'],
  ['ConsumerCommonProps', 'retention', 'Duration.days(14)', settings.retention.toDays(), 14],
  [
    'ConsumerCommonProps',
    'visibilityTimeout',
    "- six times the handler's timeout plus `maxBatchingWindow`",
    settings.visibilityTimeout.toSeconds(),
    18,
  ],
  ['ConsumerCommonProps', 'batchSize', '10', settings.batchSize, 10],
  [
    'ConsumerCommonProps',
    'maxConcurrency',
    "- the handler's reserved concurrency if it has one, else as many as Lambda starts",
    settings.maxConcurrency,
    undefined,
  ],
  ['SelectedEventsProps', 'maxReceiveCount', '5', settings.maxReceiveCount, 5],
  ['SelectedEventsProps', 'filter', '- no filter', settings.filter, undefined],
  ['SelectedEventsProps', 'inbox', '- no inbox', consumerSettings('TheId', {}).inbox, undefined],
  ['AllEventsProps', 'maxReceiveCount', '5', settings.maxReceiveCount, 5],
  ['HeldEventsProps', 'fifo', 'false', settings.fifo, false],
  ['StandardQueueProps', 'fifo', 'false', settings.fifo, false],
  [
    'StandardQueueProps',
    'maxBatchingWindow',
    'Duration.seconds(0)',
    settings.maxBatchingWindow,
    Duration.seconds(0),
  ],
  [
    'HoldProps',
    'deadline',
    "- the outbox's `rescueDelay` plus 15 minutes: 91 minutes for a default outbox",
    hold?.deadline.toMinutes(),
    91,
  ],
  [
    'HoldProps',
    'retryAfter',
    '- 10 seconds, or longer if the tries would not fit the queue',
    hold?.retryAfter.toSeconds(),
    10,
  ],
  ['ConsumerRetryProps', 'giveUpAfter', 'Duration.days(1)', retry?.giveUpAfter.toDays(), 1],
  ['ConsumerRetryProps', 'backoffBase', 'Duration.seconds(10)', retry?.backoffBase.toSeconds(), 10],
  ['ConsumerRetryProps', 'backoffCap', 'Duration.minutes(15)', retry?.backoffCap.toMinutes(), 15],
  ['ConsumerRetryProps', 'keepDeadLettersFor', '- forever', retry?.keepDeadLettersFor, undefined],
  ['InboxCommonProps', 'ttl', 'Duration.days(35)', inbox?.ttl.toDays(), 35],
  [
    'InboxCommonProps',
    'effects',
    "- the handler's setting, or 'transaction' with `hold`",
    inbox?.effects,
    undefined,
  ],
  ['SharedInboxProps', 'ttlAttribute', "'expiresAt'", inbox?.ttlAttribute, 'expiresAt'],
  [
    'SharedInboxProps',
    'keys',
    "{ partitionKey: 'pk', sortKey: 'sk' }",
    inbox?.keys,
    { partitionKey: 'pk', sortKey: 'sk' },
  ],
  ['SharedInboxProps', 'tableHas', '- nothing', inbox?.tableHas, {}],
  ['PlacementProps', 'scope', '- the outbox', added.node.scope, outbox],
])('%s.%s', (interfaceName, name, text, actual, expected) => {
  expect(documented(interfaceName).get(name)).toBe(text)
  expect(actual).toEqual(expected)
})

it('the tries of a hold', () => {
  expect(heldReceiveCount).toBe(91 * 6 + 5)
})

it('every optional property states its default', () => {
  expect(interfaces.flatMap((name) => [...documented(name).keys()])).toEqual(optional)
  expect(interfaces.toSorted()).toEqual([
    'AllEventsProps',
    'BusOriginProps',
    'ConsumerCommonProps',
    'ConsumerRetryProps',
    'CustomBusOriginProps',
    'FifoQueueProps',
    'FilterProps',
    'HeldEventsProps',
    'HoldProps',
    'InboxCommonProps',
    'InboxTableFeatures',
    'OutboxOriginProps',
    'OwnInboxProps',
    'PlacementProps',
    'SelectedEventsProps',
    'SharedInboxProps',
    'SourceEventsProps',
    'StandardQueueProps',
    'TypedEvent',
  ])
})
