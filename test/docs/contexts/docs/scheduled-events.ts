import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { Transaction } from 'serverless-outbox'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { dayStarted } from '../../consumer-page-events.js'
export { reminderDue, reminderDue as trialEnded } from '../../guide-shop-events.js'

export declare const outbox: TransactionalOutbox
export declare const tx: Transaction
export declare const id: string
export declare const reminderFunction: IFunction
export declare const dayFunction: IFunction
