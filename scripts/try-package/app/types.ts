import { App, Stack } from 'aws-cdk-lib'
import { isOutboxError, type OutboxError } from 'serverless-outbox'
import { TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { LocalCloud } from 'serverless-outbox/local'
import * as testing from 'serverless-outbox/testing'

export const props: TransactionalOutboxProps = { source: 'trial' }
export const names: readonly unknown[] = [TransactionalOutbox, LocalCloud, isOutboxError, testing]
export type ErrorCode = OutboxError['code']

// @ts-expect-error This would compile if the package's types had resolved to `any`.
export const wrong: TransactionalOutboxProps = { source: 1 }

const app = new App({ outdir: 'cdk.out' })
new TransactionalOutbox(new Stack(app, 'Trial'), 'Outbox', props)
app.synth()
