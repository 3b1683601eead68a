import type { Stage } from 'aws-cdk-lib'
import type { CodePipeline, CodePipelineSource } from 'aws-cdk-lib/pipelines'

export { outbox } from './deploying.js'
export declare const pipeline: CodePipeline
export declare const source: CodePipelineSource
export declare const prod: Stage
