// Spreads each public props type into its construct, as an app does with shared settings. This file is only compiled.
// `test:releases` compiles each release's own copy, so a new prop cannot make such an app fail.

import type { IEventBus } from 'aws-cdk-lib/aws-events'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { Construct } from 'constructs'
import { type ConsumerDefinition, defineConsumer } from 'serverless-outbox'
import type * as Cdk from 'serverless-outbox/cdk'
import { OutboxConsumer, OutboxMonitoring, RateLimit, TransactionalOutbox } from 'serverless-outbox/cdk'

declare const scope: Construct
declare const handler: IFunction
declare const eventBus: IEventBus
declare function shared<Props>(): Props

const outbox = new TransactionalOutbox(scope, 'Outbox', { ...shared<Cdk.TransactionalOutboxProps>() })
new TransactionalOutbox(scope, 'Parts', {
  eventArchive: { ...shared<Cdk.EventArchiveProps>() },
  customEventBus: { ...shared<Cdk.NewCustomEventBusProps>() },
  retry: { ...shared<Cdk.RetryProps>() },
  relay: { ...shared<Cdk.RelayProps>() },
  sweeper: { ...shared<Cdk.SweeperProps>() },
  redrive: { ...shared<Cdk.FunctionProps>() },
  verify: { ...shared<Cdk.VerifyProps>() },
  monitoring: { ...shared<Cdk.MonitoringProps>() },
})
new TransactionalOutbox(scope, 'Functions', {
  relay: { ...shared<Cdk.FunctionProps>() },
  sweeper: { ...shared<Cdk.FunctionProps>() },
})
new OutboxMonitoring(scope, 'Alarms', { ...shared<Cdk.OutboxMonitoringProps>() })
new OutboxMonitoring(scope, 'Alarms', { ...shared<Cdk.MonitoringProps>(), outbox })
new RateLimit(scope, 'Provider', { ...shared<Cdk.RateLimitProps>() })

// Consumers with a definition. The omitted props are those whose type has always depended on the definition.

const events = shared<Parameters<typeof defineConsumer>[1]>().events ?? []
const transaction = defineConsumer('Transaction', { events, effects: 'transaction' })
const outside = defineConsumer('Outside', { events, effects: 'outside' })
const repeatable = defineConsumer('Repeatable', { events, effects: 'repeatable' })
const ordered = defineConsumer('Ordered', { events, effects: 'transaction', order: 'fromFirst' })

type Added<Omitted extends string> = Omit<Cdk.AddDefinedConsumerProps, 'handler' | Omitted>
outbox.addConsumer(transaction, { ...shared<Added<'hold'>>(), handler })
outbox.addConsumer(outside, { ...shared<Added<'hold'>>(), handler })
outbox.addConsumer(repeatable, { ...shared<Added<'hold' | 'inbox'>>(), handler })
outbox.addConsumer(ordered, { ...shared<Added<'fifo' | 'filter'>>(), handler })
outbox.addConsumer(transaction, { ...shared<Omit<Cdk.DefinedConsumerProps, 'hold'>>() })
outbox.addConsumer(transaction, {
  ...shared<Cdk.AddDefinedConsumerProps<'transaction' | 'outside', undefined>>(),
})
outbox.addConsumer(shared<ConsumerDefinition>(), { ...shared<Cdk.AddDefinedConsumerProps>() })
outbox.addConsumer(transaction, {
  handler,
  inbox: { ...shared<Cdk.DefinedInboxProps>() },
  retry: { ...shared<Cdk.ConsumerRetryProps>() },
  filter: { ...shared<Cdk.FilterProps>() },
})
outbox.addConsumer(ordered, { handler, hold: { ...shared<Cdk.HoldProps>() } })
new OutboxConsumer(scope, 'Own', transaction, { ...shared<Cdk.DefinedOutboxConsumerProps>() })
new OutboxConsumer(scope, 'Own', transaction, {
  ...shared<Cdk.DefinedConsumerProps>(),
  eventBus,
  monitoring: { ...shared<Cdk.ConsumerMonitoringProps>() },
})

// The older form of a consumer, without a definition.

outbox.addConsumer('Older', { ...shared<Cdk.AddConsumerProps>() })
outbox.addConsumer('Older', { ...shared<Cdk.ConsumerProps>() })
outbox.addConsumer('Older', {
  ...shared<Cdk.SelectedEventsProps>(),
  ...shared<Cdk.FifoQueueProps>(),
  handler,
})
outbox.addConsumer('Older', { ...shared<Cdk.AllEventsProps>(), ...shared<Cdk.StandardQueueProps>(), handler })
outbox.addConsumer('Older', { ...shared<Cdk.SourceEventsProps>(), handler })
outbox.addConsumer('Older', { ...shared<Cdk.HeldEventsProps>(), handler })
outbox.addConsumer('Older', { handler, allEvents: true, inbox: { ...shared<Cdk.InboxProps>() } })
outbox.addConsumer('Older', { handler, allEvents: true, inbox: { ...shared<Cdk.OwnInboxProps>() } })
outbox.addConsumer('Older', { handler, allEvents: true, inbox: { ...shared<Cdk.SharedInboxProps>() } })
new OutboxConsumer(scope, 'Older', { ...shared<Cdk.OutboxConsumerProps>() })
new OutboxConsumer(scope, 'Older', { ...shared<Cdk.ConsumerProps>(), outbox })
