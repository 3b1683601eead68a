import type { Stack } from 'aws-cdk-lib'
import type { NodejsFunctionProps } from 'aws-cdk-lib/aws-lambda-nodejs'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { NodejsFunction } from 'aws-cdk-lib/aws-lambda-nodejs'

export declare const stack: Stack
export declare const outbox: TransactionalOutbox
export declare const common: NodejsFunctionProps
