import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'

export declare const notesFunction: LambdaFunction
export declare const ordersFunction: LambdaFunction
