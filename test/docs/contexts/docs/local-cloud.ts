import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { LocalCloud } from 'serverless-outbox/local'

export declare const notesFunction: LambdaFunction
export declare const ordersFunction: LambdaFunction
export declare const cloud: LocalCloud
