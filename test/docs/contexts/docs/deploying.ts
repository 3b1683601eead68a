import type { Stage } from 'aws-cdk-lib'
import type { Queue } from 'aws-cdk-lib/aws-sqs'
import type { CodePipeline, CodePipelineSource } from 'aws-cdk-lib/pipelines'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { Runtime } from 'aws-cdk-lib/aws-lambda'
export { NodejsFunction } from 'aws-cdk-lib/aws-lambda-nodejs'
export { shipping } from './guide/07-deploy.js'
export { topic } from './operations.js'
export declare const outbox: TransactionalOutbox
export { CfnOutput, Stack } from 'aws-cdk-lib'
export { EventBus, Rule } from 'aws-cdk-lib/aws-events'
export { EventBus as EventBusTarget } from 'aws-cdk-lib/aws-events-targets'
export { Role } from 'aws-cdk-lib/aws-iam'
export { TransactionalOutbox } from 'serverless-outbox/cdk'
export declare const companyBusArn: string
export declare const deadLetterQueue: Queue
export declare const ordersRoleArn: string
export declare const pipeline: CodePipeline
export declare const source: CodePipelineSource
export declare const prod: Stage
