import { Stack } from 'aws-cdk-lib'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { EmailSubscription } from 'aws-cdk-lib/aws-sns-subscriptions'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { reading } from '../../minimal/reading.js'

/** The part of `defineBackend({ writer, reader })` that this recipe uses. */
export interface Backend {
  createStack(name: string): Stack
  readonly writer: { readonly resources: { readonly lambda: IFunction } }
  readonly reader: { readonly resources: { readonly lambda: IFunction } }
}

export function addToAmplify(backend: Backend): void {
  const stack = backend.createStack('outbox')
  const topic = new Topic(stack, 'AlarmTopic')
  topic.addSubscription(new EmailSubscription('you@example.com'))
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: 'notes',
    monitoring: { topic },
  })
  outbox.grantReadWrite(backend.writer.resources.lambda)

  const reader = backend.reader.resources.lambda
  outbox.addConsumer(reading, { scope: Stack.of(reader), handler: reader, inbox: { table: outbox.table } })
  outbox.grantWrite(reader)
}
