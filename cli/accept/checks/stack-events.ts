// The commands learn a former consumer name, source or table only from the variables in a stack's events.

import {
  CloudFormationClient,
  paginateDescribeStackEvents,
  type StackEvent,
} from '@aws-sdk/client-cloudformation'
import { GetFunctionConfigurationCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { isPlainObject, parseJson } from '../../../lib/util/json.js'
import { CannotRun, type Check, type CheckContext } from '../check.js'

/** The outputs with the names of the two kinds of function that the commands look at. */
const FUNCTIONS = ['StandardConsumer', 'MainSweeper']

async function creations({ client, output }: CheckContext): Promise<StackEvent[]> {
  const input = { StackName: output('StackName') }
  const events: StackEvent[] = []
  for await (const page of paginateDescribeStackEvents({ client: client(CloudFormationClient) }, input))
    events.push(...(page.StackEvents ?? []))
  return events.filter(
    ({ ResourceType, ResourceStatus }) =>
      ResourceType === 'AWS::Lambda::Function' && ResourceStatus === 'CREATE_COMPLETE',
  )
}

function variablesIn({ ResourceProperties }: StackEvent): unknown {
  const properties = parseJson(ResourceProperties)
  const environment = isPlainObject(properties) ? properties['Environment'] : undefined
  return isPlainObject(environment) ? environment['Variables'] : undefined
}

export const STACK_EVENT_VARIABLES: Check = {
  id: 'stack-event-variables',
  kind: 'requirement',
  assumption:
    "The stack's event for a new function has its environment variables, neither masked nor cut off, and with references resolved.",
  dependents: ['cli/commands/shared/leftovers/stack-history.ts', 'docs/guarantees.md'],
  expected: 'as deployed',
  run: async (context) => {
    const events = await creations(context)
    for (const id of FUNCTIONS) {
      const FunctionName = context.output(id)
      const event = events.find(({ PhysicalResourceId }) => PhysicalResourceId === FunctionName)
      if (event === undefined) return `${id}: no event`
      const recorded = variablesIn(event)
      if (!isPlainObject(recorded)) return { actual: `${id}: no variables`, detail: event.ResourceProperties }
      const { Environment } = await context
        .client(LambdaClient)
        .send(new GetFunctionConfigurationCommand({ FunctionName }))
      const deployed = Object.entries(Environment?.Variables ?? {})
      if (deployed.length === 0) throw new CannotRun(`Lambda does not show the variables of ${id}.`)
      const wrong = deployed.filter(([name, value]) => String(recorded[name]) !== value)
      if (wrong.length === 0) continue
      const detail = wrong.map(([name]) => `${name} is ${JSON.stringify(recorded[name])}.`).join(' ')
      return { actual: `${id}: other values`, detail }
    }
    return 'as deployed'
  },
}
