// Checks whether it is safe to take the next step in a migration from a classic bus to a custom one.

import type { Rule } from '@aws-sdk/client-eventbridge'
import { parseSources } from '../../../../lib/environment.js'
import { HEARTBEAT } from '../../../../lib/telemetry/names.js'
import { parseJson } from '../../../../lib/util/json.js'
import { inlineCommand } from '../../printed-command.js'
import type { Subscriber } from '../../shared/aws/custom-bus.js'
import { outboxBuses } from '../../shared/aws/outbox-buses.js'
import type { Deployment } from '../../shared/deployment/deployment.js'
import { listPatternSources, mayTakeSources } from '../../shared/deployment/sources.js'
import { type Answer, type Check, ok, problem, unknown } from '../check.js'
import { checkUndelivered } from './subscribers.js'

/** A target of a rule on the classic bus. */
interface Route {
  readonly rule: string
  readonly targetArn: string
  readonly undeliveredArn?: string
  /** Undefined if the rule's pattern does not simply list its sources. */
  readonly sources?: readonly string[]
}

export const classicRules: Check = {
  name: 'migration',
  run: async (context) => {
    const { classic, custom, migration } = outboxBuses(context.outbox)
    if (migration === undefined || classic === undefined) return []
    const { all, foreign } = await context.subscribers()
    const subscribed = all
      .filter(({ eventBusArn }) => eventBusArn === custom)
      .map(({ targetArn }) => targetArn)
    const routes = await routesOf(context)
    const moved = routes.filter(({ targetArn }) => subscribed.includes(targetArn))
    const sources = parseSources(context.outbox.environment)
    const left = routes.filter(
      (route) =>
        !moved.includes(route) && mayTakeSources(route.sources && { source: route.sources }, sources),
    )
    const undelivered = await checkUndelivered(
      context,
      moved.map(({ rule, undeliveredArn }) => ({ owner: `Rule ${rule}`, arn: async () => undeliveredArn })),
      `before you remove \`migration\`, run ${inlineCommand('recover <consumer>')}, then move what is left to the consumer's queue`,
    )
    const findings = [
      ...left.map(
        (route) =>
          movedToOtherAccount(route, foreign) ?? leftBehind(route, migration, subscribed.includes(classic)),
      ),
      ...subscribed
        .filter((arn) => arn !== classic && !routes.some(({ targetArn }) => targetArn === arn))
        .map(withoutRule),
      ...undelivered.filter(({ result }) => result !== 'ok'),
    ]
    return findings.length > 0
      ? findings
      : ok(`${migration}: every rule's target has a subscriber, and no rule has undelivered events`)
  },
}

/** This may not be a problem, because the subscriber may be meant for another publisher on the bus. */
function withoutRule(targetArn: string | undefined): Answer {
  return unknown(
    `${targetArn} has a subscriber but no rule, so it gets no events from this outbox with \`migration: 'listen'\``,
    'if it needs them, give its consumer `eventBus` too',
  )
}

/** A rule reaches another account through a bus there, but that account's subscriber has a target of its own. */
function movedToOtherAccount({ rule, targetArn }: Route, foreign: readonly Subscriber[]): Answer | undefined {
  const account = accountOf(targetArn)
  const subscriber = foreign.find(({ arn }) => accountOf(arn) === account)
  return (
    subscriber &&
    unknown(
      `Rule ${rule} sends to the account ${account}, which has the subscriber ${subscriber.name} on the v2 bus`,
      'ask that account whether its subscribers cover everything that the rule sends',
    )
  )
}

function accountOf(arn: string): string | undefined {
  return arn.split(':')[4]
}

function leftBehind({ rule, targetArn, sources }: Route, migration: string, isForwarded: boolean): Answer {
  if (isForwarded)
    return unknown(
      `Rule ${rule} depends on the subscriber that forwards to the classic bus`,
      'check its filter, and keep that bus',
    )
  const when = migration === 'listen' ? " once you deploy `migration: 'publish'`" : ' any more'
  const what = `Rule ${rule} gets no events from this outbox${when}`
  const fix = `if ${targetArn} needs them, subscribe it to the v2 bus`
  // A pattern without a list of sources may be meant for other publishers on a shared bus.
  return sources === undefined ? unknown(what, fix) : problem(what, fix)
}

async function routesOf({ rules, targets }: Deployment): Promise<Route[]> {
  const routes: Route[] = []
  for (const rule of (await rules()).filter(receivesEvents))
    for (const { Arn = '', DeadLetterConfig } of await targets(rule))
      routes.push({
        rule: rule.Name ?? '',
        targetArn: Arn,
        undeliveredArn: DeadLetterConfig?.Arn,
        sources: sourcesOf(rule),
      })
  return routes
}

/** False for schedules, disabled rules, and rules that only match heartbeats or AWS's own events. */
function receivesEvents(rule: Rule): boolean {
  if (rule.EventPattern === undefined || rule.State === 'DISABLED') return false
  return sourcesOf(rule)?.some((source) => source !== HEARTBEAT.source && !source.startsWith('aws.')) ?? true
}

function sourcesOf({ EventPattern }: Rule): string[] | undefined {
  return listPatternSources([parseJson(EventPattern)])
}
