import type { Stage } from 'aws-cdk-lib'
import type { ManagedPolicy } from 'aws-cdk-lib/aws-iam'
import type { CodePipeline, CodePipelineSource } from 'aws-cdk-lib/pipelines'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { CfnOutput, Stack } from 'aws-cdk-lib'
export { Role } from 'aws-cdk-lib/aws-iam'
export { Runtime } from 'aws-cdk-lib/aws-lambda'
export { NodejsFunction } from 'aws-cdk-lib/aws-lambda-nodejs'
export { shipping } from './guide/08-deploy.js'
export { topic } from './operations.js'
export declare const outbox: TransactionalOutbox
export declare const ordersRoleArn: string
export declare const pipeline: CodePipeline
export declare const source: CodePipelineSource
export declare const prod: Stage
export declare const boundary: ManagedPolicy
