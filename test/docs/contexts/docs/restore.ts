import { defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './guide/03-consume.js'

export { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
export { TransactionalOutbox } from 'serverless-outbox/cdk'
export { copyBack } from '../../../../examples/recipes/copy-back/copy-back.js'
export { yourProps } from './changing.js'
export { mailFunction } from './guide/03-consume.js'
export { shipping, shippingFunction } from './guide/07-deploy.js'
export const mail = defineConsumer('Mail', { events: [orderPlaced], effects: 'outside' })
export declare const tableArn: string
export declare const tableStreamArn: string
