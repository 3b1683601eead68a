import type { Topic } from 'aws-cdk-lib/aws-sns'

export { copyBack } from '../../../../examples/recipes/copy-back/copy-back.js'
export declare const topic: Topic
