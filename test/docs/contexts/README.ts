import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { Topic } from 'aws-cdk-lib/aws-sns'

export declare const total: number
export declare const userId: string
export declare const requestKey: string
export declare const onCallTopic: Topic
export declare const ordersFunction: LambdaFunction
export declare const shippingFunction: LambdaFunction
export declare const shipments: TableV2
export declare const giftsFunction: LambdaFunction
export declare const stockTable: TableV2
