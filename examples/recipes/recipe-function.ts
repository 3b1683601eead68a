import type { Stack } from 'aws-cdk-lib'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { exampleFunction } from '../orders/example-function.js'

/** A function whose handler is in `file`, below this directory. */
export function recipeFunction(stack: Stack, id: string, file: string): LambdaFunction {
  return exampleFunction(stack, id, { entry: `../recipes/${file}` })
}
