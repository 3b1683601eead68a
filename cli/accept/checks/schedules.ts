import { type InvocationType, InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { GetScheduleCommand, SchedulerClient } from '@aws-sdk/client-scheduler'
import { CannotRun, type CheckContext } from '../check.js'

/**
 * Invokes a deployed schedule's function with that schedule's input, because waiting for it would take too long.
 *
 * @param schedule the output that holds the schedule's name
 * @throws CannotRun if a synchronous invocation fails
 */
export async function invokeScheduled(
  { client, output }: CheckContext,
  schedule: string,
  type: InvocationType,
): Promise<void> {
  const { Target } = await client(SchedulerClient).send(new GetScheduleCommand({ Name: output(schedule) }))
  const { FunctionError, Payload } = await client(LambdaClient).send(
    new InvokeCommand({ FunctionName: Target?.Arn, Payload: Target?.Input, InvocationType: type }),
  )
  if (FunctionError !== undefined)
    throw new CannotRun(`The function of ${schedule} failed. ${Payload?.transformToString()}`)
}
