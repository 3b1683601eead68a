import { Duration, Stack } from 'aws-cdk-lib'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { recipeFunction } from '../recipe-function.js'
import { booking, callOff } from './definitions.js'

export function addCourierBooking(outbox: TransactionalOutbox, courierUrl: string): void {
  const bookFunction = recipeFunction(Stack.of(outbox), 'Book', 'compensation/book.ts')
  const callOffFunction = recipeFunction(Stack.of(outbox), 'CallOff', 'compensation/call-off.ts')

  outbox.addConsumer(booking, {
    handler: bookFunction,
    retry: { giveUpAfter: Duration.hours(1) },
    maxConcurrency: 5,
  })
  outbox.grantReadWrite(bookFunction)
  outbox.addConsumer(callOff, { handler: callOffFunction, maxConcurrency: 5 })
  for (const handler of [bookFunction, callOffFunction]) handler.addEnvironment('COURIER_URL', courierUrl)
}
