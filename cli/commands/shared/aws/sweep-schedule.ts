import { ListSchedulesCommand, type ScheduleSummary } from '@aws-sdk/client-scheduler'
import { paginate } from '../../../../lib/aws/paginate.js'
import { PART } from '../../../../lib/deployed-names.js'
import type { AwsClients } from './clients.js'
import type { OutboxResources } from './find-outbox.js'
import type { StackContents } from './stack-contents.js'

/**
 * Finds the stack's schedule that invokes the sweeper. It lists and does not get, because a list shows no schedule's
 * input. So an operator can have that permission without naming the schedule, which would need an export.
 *
 * @returns undefined without a stack, or if the schedule was deleted
 * @throws the SDK's error
 */
export async function findSweepSchedule(
  clients: AwsClients,
  { stack, sweeperFunctionName }: OutboxResources,
  listStack: (name: string) => Promise<StackContents>,
): Promise<ScheduleSummary | undefined> {
  if (stack === undefined || sweeperFunctionName === undefined) return undefined
  const contents = await listStack(stack)
  const names = new Set([
    ...contents.physicalIds(TYPE, ({ LogicalResourceId = '' }) =>
      LogicalResourceId.includes(PART.sweepSchedule),
    ),
    // The app may have overridden the logical ID.
    ...contents.physicalIds(TYPE),
  ])
  for (const name of names) {
    const pages = paginate('NextToken', (NextToken?: string) =>
      clients.scheduler.send(new ListSchedulesCommand({ NamePrefix: name, NextToken })),
    )
    for await (const { Schedules = [] } of pages) {
      const found = Schedules.find(
        ({ Name, Target }) => Name === name && Target?.Arn?.split(':')[6] === sweeperFunctionName,
      )
      if (found !== undefined) return found
    }
  }
  return undefined
}

const TYPE = 'AWS::Scheduler::Schedule'
