import { Duration } from 'aws-cdk-lib'
import type { ITable } from 'aws-cdk-lib/aws-dynamodb'
import type { IEventBus } from 'aws-cdk-lib/aws-events'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { ITopic } from 'aws-cdk-lib/aws-sns'
import type { Construct } from 'constructs'
import {
  type AddConsumerProps,
  type AddDefinedConsumerProps,
  type DefinedConsumerProps,
  OutboxConsumer,
  type OutboxConsumerProps,
  TransactionalOutbox,
} from 'serverless-outbox/cdk'
import { describe, expectTypeOf, it } from 'vitest'
import type { ConsumerDefinition } from '../../../lib/consumer/setup/define-consumer.js'
import { audit, ledger, shipping } from '../../support/cdk/defined-consumer.js'

// The compiler does the checking here. The callbacks never run.
const compiles = (program: () => void): void => {
  expectTypeOf(program).toBeFunction()
}

declare const outbox: TransactionalOutbox
declare const handler: IFunction
declare const table: ITable
declare const eventBus: IEventBus
declare const topic: ITopic
declare const anyDefinition: ConsumerDefinition

describe('the types of the props beside a definition', () => {
  it('accept its infrastructure', () =>
    compiles(() => {
      outbox.addConsumer(shipping, { handler, id: 'Old', consumerName: 'old', inbox: { table }, fifo: true })
      outbox.addConsumer(ledger, { handler, hold: { deadline: Duration.days(2) }, fifo: false })
      outbox.addConsumer(audit, {
        handler,
        filter: { data: { a: [1] } },
        retry: { backoffCap: Duration.hours(1) },
      })
      outbox.addConsumer(anyDefinition, { handler, inbox: { table }, hold: {}, fifo: true })
      for (const definition of [shipping, ledger, audit]) outbox.addConsumer(definition, { handler })
      new OutboxConsumer(outbox, 'A', shipping, { handler, outbox })
      new OutboxConsumer(outbox, 'A', ledger, { handler, eventBus, source: 'orders', monitoring: { topic } })
    }))

  it('accept settings that several consumers share', () =>
    compiles(() => {
      const ofAny: Omit<AddDefinedConsumerProps, 'handler' | 'hold'> = { batchSize: 5 }
      const ofInboxes: Omit<AddDefinedConsumerProps<'transaction' | 'outside', undefined>, 'handler'> = {}
      const ofTransaction: DefinedConsumerProps<'transaction'> = { handler }
      outbox.addConsumer(shipping, { ...ofAny, handler })
      outbox.addConsumer(shipping, { ...ofInboxes, handler })
      new OutboxConsumer(outbox, 'A', shipping, { ...ofTransaction, outbox })
    }))

  it('refuse what the definition decides', () =>
    compiles(() => {
      // @ts-expect-error the definition lists the events
      outbox.addConsumer(shipping, { handler, events: ['OrderPaid'] })
      // @ts-expect-error it is calculated
      outbox.addConsumer(shipping, { handler, maxReceiveCount: 3 })
      // @ts-expect-error retries are always on
      outbox.addConsumer(shipping, { handler, retry: false })
      // @ts-expect-error `effects` decides
      outbox.addConsumer(shipping, { handler, inbox: true })
      // @ts-expect-error `effects` decides
      outbox.addConsumer(shipping, { handler, inbox: { table, effects: 'outside' } })
      // @ts-expect-error it has no inbox
      outbox.addConsumer(audit, { handler, inbox: { table } })
      // @ts-expect-error nothing waits
      outbox.addConsumer(shipping, { handler, hold: {} })
      // @ts-expect-error its order waits
      outbox.addConsumer(ledger, { handler, fifo: true })
      // @ts-expect-error its order waits
      outbox.addConsumer(ledger, { handler, filter: { data: { a: [1] } } })
      // @ts-expect-error the outbox has the monitoring
      new OutboxConsumer(outbox, 'A', shipping, { handler, outbox, monitoring: { topic } })
      // @ts-expect-error the older form needs its events
      outbox.addConsumer('Shipping', { handler })
    }))
})

describe('a program that was written for the older form', () => {
  it('sees the same parameters', () => {
    expectTypeOf<Parameters<TransactionalOutbox['addConsumer']>>().toEqualTypeOf<[string, AddConsumerProps]>()
    expectTypeOf<ConstructorParameters<typeof OutboxConsumer>>().toEqualTypeOf<
      [Construct, string, OutboxConsumerProps]
    >()
  })

  it('can pass any kind of string as the ID', () =>
    compiles(<Id extends string>(generic?: Id, branded?: string & { readonly brand: 'id' }) => {
      if (generic) outbox.addConsumer(generic, { handler, events: ['OrderPaid'] })
      if (branded) outbox.addConsumer(branded, { handler, events: ['OrderPaid'] })
    }))

  it('can subclass both constructs', () =>
    compiles(() => {
      class ReplayedConsumer extends OutboxConsumer {
        constructor(scope: Construct, id: string, props: OutboxConsumerProps) {
          super(scope, id, { ...props, replays: true })
        }
      }
      class RetryingOutbox extends TransactionalOutbox {
        override addConsumer(id: string, props: AddConsumerProps): OutboxConsumer {
          return super.addConsumer(id, { retry: true, ...props })
        }
      }
      expectTypeOf<RetryingOutbox>().toExtend<TransactionalOutbox>()
      expectTypeOf<ReplayedConsumer>().toExtend<OutboxConsumer>()
    }))
})
