import {
  ListRulesCommand,
  ListTargetsByRuleCommand,
  type Rule,
  type Target,
} from '@aws-sdk/client-eventbridge'
import { paginate } from '../../../../lib/aws/paginate.js'
import type { AwsClients } from './clients.js'

/** The rules of a classic bus. @throws the SDK's error */
export async function rulesOf({ events }: AwsClients, bus: string): Promise<Rule[]> {
  const rules: Rule[] = []
  const pages = paginate('NextToken', (NextToken?: string) =>
    events.send(new ListRulesCommand({ EventBusName: bus, NextToken })),
  )
  for await (const { Rules = [] } of pages) rules.push(...Rules)
  return rules
}

/** A rule has at most five targets, so there is one page. @throws the SDK's error */
export async function targetsOf({ events }: AwsClients, bus: string, { Name }: Rule): Promise<Target[]> {
  const { Targets = [] } = await events.send(new ListTargetsByRuleCommand({ EventBusName: bus, Rule: Name }))
  return Targets
}
