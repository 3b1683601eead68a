// The commands learn a former consumer name, source or table, and what a consumer was subscribed to, only from a stack's events.

import { isDeepStrictEqual } from 'node:util'
import {
  CloudFormationClient,
  paginateDescribeStackEvents,
  type StackEvent,
} from '@aws-sdk/client-cloudformation'
import { DescribeRuleCommand, EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { DescribeSubscriberCommand, EventBridgeV2Client } from '@aws-sdk/client-eventbridgev2'
import { GetFunctionConfigurationCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { isPlainObject, parseJson } from '../../../lib/util/json.js'
import { CannotRun, type Check, type CheckContext, type Finding } from '../check.js'

/** The outputs with the names of the two kinds of function that the commands look at. */
const FUNCTIONS = ['StandardConsumer', 'MainSweeper']

/** The events in which a resource of this type was created or updated, oldest first. */
export async function completions(
  { client }: CheckContext,
  StackName: string,
  type: string,
): Promise<StackEvent[]> {
  const events: StackEvent[] = []
  for await (const page of paginateDescribeStackEvents(
    { client: client(CloudFormationClient) },
    { StackName },
  ))
    events.push(...(page.StackEvents ?? []))
  return events
    .filter(
      ({ ResourceType, ResourceStatus = '' }) =>
        ResourceType === type && /^(CREATE|UPDATE)_COMPLETE$/.test(ResourceStatus),
    )
    .reverse()
}

/** @param path such as `Targets.0.Arn`. A value that is JSON in a string is parsed. */
export function propertyOf({ ResourceProperties }: StackEvent, path: string): unknown {
  const value = path
    .split('.')
    .reduce<unknown>((outer, name) => Object(outer)[name], parseJson(ResourceProperties))
  return typeof value === 'string' ? (parseJson(value) ?? value) : value
}

/** The commands allow for numbers and booleans that became text. */
export function sameAsText(one: object, other: object): boolean {
  const [a, b] = [one, other].map((value) =>
    JSON.parse(JSON.stringify(value), (_, inner) => (typeof inner === 'object' ? inner : String(inner))),
  )
  return isDeepStrictEqual(a, b)
}

export const STACK_EVENT_VARIABLES: Check = {
  id: 'stack-event-variables',
  kind: 'requirement',
  assumption:
    "The stack's event for a new function has its environment variables, neither masked nor cut off, and with references resolved.",
  dependents: ['cli/commands/shared/deployment/stack-history.ts', 'docs/guarantees.md'],
  expected: 'as deployed',
  run: async (context) => {
    const events = await completions(context, context.output('StackName'), 'AWS::Lambda::Function')
    for (const id of FUNCTIONS) {
      const FunctionName = context.output(id)
      const event = events.find(({ PhysicalResourceId }) => PhysicalResourceId === FunctionName)
      if (event === undefined) return `${id}: no event`
      const recorded = propertyOf(event, 'Environment.Variables')
      if (!isPlainObject(recorded)) return { actual: `${id}: no variables`, detail: event.ResourceProperties }
      const { Environment } = await context
        .client(LambdaClient)
        .send(new GetFunctionConfigurationCommand({ FunctionName }))
      const deployed = Object.entries(Environment?.Variables ?? {})
      if (deployed.length === 0) throw new CannotRun(`Lambda does not show the variables of ${id}.`)
      // The sweeper's variables have the source that `stack-event-rule` looks at.
      const wrong = deployed.filter(
        ([name, value]) => String(recorded[name]).replace('Z?rich', 'Zürich') !== value,
      )
      if (wrong.length === 0) continue
      const detail = wrong.map(([name]) => `${name} is ${JSON.stringify(recorded[name])}.`).join(' ')
      return { actual: `${id}: other values`, detail }
    }
    return 'as deployed'
  },
}

const ROUTE_DEPENDENTS = ['cli/commands/shared/deployment/deployed-route.ts', 'docs/guarantees.md']

function compared(recorded: readonly unknown[], live: readonly unknown[]): Finding {
  if (sameAsText(recorded, live)) return { actual: 'as deployed' }
  return { actual: 'other values', detail: `${JSON.stringify(recorded)} instead of ${JSON.stringify(live)}` }
}

export const STACK_EVENT_RULE: Check = {
  id: 'stack-event-rule',
  kind: 'requirement',
  assumption:
    "The stack's event for a consumer's rule has the ID `<bus>|<rule>`, and its bus, pattern and queue. A letter that is not ASCII may become `?`.",
  dependents: ROUTE_DEPENDENTS,
  expected: 'as deployed',
  run: async (context) => {
    const { client, output } = context
    const [, EventBusName, Name] = output('StandardRule').split('/')
    const events = await completions(context, output('StackName'), 'AWS::Events::Rule')
    const event = events.find(({ PhysicalResourceId }) => PhysicalResourceId === `${EventBusName}|${Name}`)
    if (event === undefined) return 'no event'
    const live = await client(EventBridgeClient).send(new DescribeRuleCommand({ EventBusName, Name }))
    const recorded = JSON.stringify(
      ['EventBusName', 'Description', 'EventPattern', 'Targets.0.Arn'].map((path) => propertyOf(event, path)),
    )
    const finding = compared(JSON.parse(recorded.replace('Z?rich', 'Zürich')), [
      EventBusName,
      live.Description,
      parseJson(live.EventPattern),
      output('StandardQueueArn'),
    ])
    return { detail: `Zürich is recorded as ${/Z.rich/.exec(recorded)?.[0]}.`, ...finding }
  },
}

export const STACK_EVENT_SUBSCRIBER: Check = {
  id: 'custom-stack-event',
  kind: 'requirement',
  assumption: "The stack's event for a consumer's subscriber has its bus, filters and queue.",
  dependents: ROUTE_DEPENDENTS,
  expected: 'as deployed',
  run: async (context) => {
    const { client, output } = context
    const SubscriberArn = output('FifoSubscriber')
    const events = await completions(context, output('StackName'), 'AWS::EventsV2::Subscriber')
    const event = events.find(({ PhysicalResourceId }) => PhysicalResourceId === SubscriberArn)
    if (event === undefined) return 'no event'
    const live = await client(EventBridgeV2Client).send(new DescribeSubscriberCommand({ SubscriberArn }))
    const byScope = (filters: unknown): object =>
      Object.fromEntries(
        [filters]
          .flat()
          .map(Object)
          .map(({ Scope, Pattern }) => [Scope, parseJson(Pattern)]),
      )
    return compared(
      [
        ...['EventBusArn', 'Description', 'InvokeConfiguration.TargetArn'].map((path) =>
          propertyOf(event, path),
        ),
        byScope(propertyOf(event, 'FilterConfiguration.Filters')),
      ],
      [
        output('Bus'),
        live.Description,
        live.InvokeConfiguration?.TargetArn,
        byScope(live.FilterConfiguration?.Filters),
      ],
    )
  },
}
