// What the commands assume about a stack that is deployed again. An extra stack has a rule and a mapping for this.

import {
  GetEventSourceMappingCommand,
  LambdaClient,
  UpdateEventSourceMappingCommand,
} from '@aws-sdk/client-lambda'
import { CannotRun, type Check, type CheckContext } from '../check.js'
import { poll, shared } from './context.js'
import { ExtraStack } from './extra-stack.js'
import { completions, propertyOf, sameAsText } from './stack-events.js'

const RELEASES = ['first', 'second'] as const
const DEPENDENTS = ['cli/commands/shared/deployment/deployed-route.ts']

const patternOf = (release: string): object => ({ source: [release], detail: { count: [5], flag: [true] } })

/** Between two releases, only the rule's source and the mapping's tag change. */
function resourcesOf({ output }: CheckContext, release: string): object {
  return {
    Rule: {
      Type: 'AWS::Events::Rule',
      Properties: { EventBusName: output('BlockedBusName'), EventPattern: patternOf(release) },
    },
    Mapping: {
      Type: 'AWS::Lambda::EventSourceMapping',
      Properties: {
        EventSourceArn: output('IdleArn'),
        FunctionName: output('Neighbour'),
        Enabled: true,
        MetricsConfig: { Metrics: ['EventCount'] },
        Tags: [{ Key: 'release', Value: release }],
      },
    },
  }
}

/** Deploys, pauses the mapping, and deploys again. */
const redeployment = shared(async (context) => {
  const [stack, lambda] = [new ExtraStack(context), context.client(LambdaClient)]
  const deploy = async (release: string): Promise<void> => {
    const { succeeded, reasons } = await stack.add(resourcesOf(context, release))
    if (!succeeded) throw new CannotRun(`The ${release} deployment failed. ${reasons}`)
  }
  await deploy(RELEASES[0])
  const [mapping] = await completions(context, stack.name, 'AWS::Lambda::EventSourceMapping')
  const UUID = mapping?.PhysicalResourceId
  const state = (wanted: RegExp): Promise<string> =>
    poll(
      context,
      { within: 90 },
      async () => String((await lambda.send(new GetEventSourceMappingCommand({ UUID }))).State),
      (current) => wanted.test(current),
    )
  await state(/^Enabled$/)
  await lambda.send(new UpdateEventSourceMappingCommand({ UUID, Enabled: false }))
  const before = await state(/^Disabled$/)
  await deploy(RELEASES[1])
  const after = await state(/^(En|Dis)abled$/)
  const rules = await completions(context, stack.name, 'AWS::Events::Rule')
  return { UUID, before, after, patterns: rules.map((event) => propertyOf(event, 'EventPattern')) }
})

export const REDEPLOYMENT_CHECKS: readonly Check[] = [
  {
    id: 'stack-event-updates',
    kind: 'requirement',
    assumption: "After a rule was updated, the stack's events have both its former pattern and its new one.",
    dependents: DEPENDENTS,
    expected: 'both patterns',
    run: async (context) => {
      const { patterns } = await redeployment(context)
      if (sameAsText(patterns, RELEASES.map(patternOf))) return 'both patterns'
      return { actual: 'other patterns', detail: JSON.stringify(patterns) }
    },
  },
  {
    id: 'stack-event-types',
    kind: 'observation',
    assumption: "Do a pattern's numbers and booleans keep their types in the stack's events?",
    dependents: DEPENDENTS,
    expected: 'string, string',
    run: async (context) => {
      const { count, flag } = Object(Object((await redeployment(context)).patterns[0]).detail)
      if (![count, flag].every(Array.isArray))
        throw new CannotRun('The events have no pattern. See stack-event-updates.')
      return `${typeof count[0]}, ${typeof flag[0]}`
    },
  },
  {
    id: 'mapping-pause-tagged',
    kind: 'observation',
    assumption: "Does a deployment that changes only a mapping's tag end its pause?",
    dependents: ['cli/commands/pause/switches.ts', 'docs/changing.md'],
    expected: 'Enabled',
    run: async (context) => {
      const { before, after } = await redeployment(context)
      if (before !== 'Disabled') throw new CannotRun(`The mapping was not paused, but ${before}.`)
      return after
    },
  },
  {
    id: 'mapping-metrics-off',
    kind: 'requirement',
    assumption: "An update with an empty list in `MetricsConfig` switches a mapping's metrics off.",
    dependents: ['lib/cdk/relay.ts', 'docs/cost.md'],
    expected: 'EventCount, then none',
    run: async (context) => {
      // No check uses the mapping after this one, so its metrics can stay off.
      const [{ UUID }, lambda] = [await redeployment(context), context.client(LambdaClient)]
      const metrics = async (): Promise<string> => {
        const { MetricsConfig } = await lambda.send(new GetEventSourceMappingCommand({ UUID }))
        return MetricsConfig?.Metrics?.join(', ') || 'none'
      }
      const before = await metrics()
      await lambda.send(new UpdateEventSourceMappingCommand({ UUID, MetricsConfig: { Metrics: [] } }))
      return `${before}, then ${await poll(context, { within: 90 }, metrics, (now) => now === 'none')}`
    },
  },
]
