import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export declare const outbox: TransactionalOutbox
export declare const pythonFunction: IFunction
