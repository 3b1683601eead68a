// A consumer's stack gives the check its rights, and can be deployed days after the outbox's. That is no failure: the
// check passes over such a stack, and goes back to its events once it may read them. Only a stack that stays closed for
// half of the `retention` fails the runs, so that the alarm comes while those events still have their rows.

import { DescribeStackEventsCommand, ListStackResourcesCommand } from '@aws-sdk/client-cloudformation'
import { paginate } from '../../lib/aws/paginate.js'
import { VERIFIER_GRANT_ID } from '../../lib/deployed-names.js'
import { ENVIRONMENT } from '../../lib/environment.js'
import { isDenied } from '../commands/errors.js'
import { parseNamedStacks } from '../commands/shared/deployment/named-stacks.js'
import { parseRetention } from '../commands/shared/rows/retention-periods.js'
import type { VerifyContext } from '../commands/verify/options.js'

type Context = Pick<VerifyContext, 'clients' | 'outbox'>

/**
 * The app's stacks that the role may not list, because their policy for it is not deployed. Never throws: `verify`
 * reports a stack that cannot be read for any other reason.
 */
export async function findWaitingStacks({ clients, outbox }: Context): Promise<string[]> {
  const waiting: string[] = []
  for (const StackName of parseNamedStacks(outbox).names) {
    const isClosed = await clients.cloudFormation
      .send(new ListStackResourcesCommand({ StackName }))
      .then(() => false, isDenied)
    if (isClosed && !(await hasPolicy(clients, StackName).catch(() => true))) waiting.push(StackName)
  }
  return waiting
}

/** @param waitingSince by stack, the time since which it was passed over */
export function listOverdueStacks(
  { environment }: Pick<Context['outbox'], 'environment'>,
  waitingSince: Readonly<Record<string, number>>,
  now: number,
): string[] {
  const limit = (parseRetention(environment) ?? 0) / 2
  return Object.entries(waitingSince).flatMap(([stack, since]) => (now - since > limit ? stack : []))
}

/** The outbox's stack gives the right to read these events. They come newest first. */
async function hasPolicy({ cloudFormation }: Context['clients'], StackName: string): Promise<boolean> {
  const pages = paginate('NextToken', (NextToken?: string) =>
    cloudFormation.send(new DescribeStackEventsCommand({ StackName, NextToken })),
  )
  const deleted = new Set<string>()
  for await (const { StackEvents = [] } of pages)
    for (const { LogicalResourceId: id = '', ResourceStatus: status } of StackEvents) {
      if (!id.startsWith(VERIFIER_GRANT_ID) || deleted.has(id)) continue
      if (status === 'DELETE_COMPLETE') deleted.add(id)
      if (status === 'CREATE_COMPLETE' || status === 'UPDATE_COMPLETE') return true
    }
  return false
}

/** `verify` then takes their consumers for another app's, which a run may leave out. */
export function withoutStacks(outbox: Context['outbox'], stacks: readonly string[]): Context['outbox'] {
  if (stacks.length === 0) return outbox
  const { [ENVIRONMENT.consumerStacks]: named = '', ...others } = outbox.environment
  const rest = named.split(',').filter((name) => !stacks.includes(name))
  const environment = rest.length === 0 ? others : { ...others, [ENVIRONMENT.consumerStacks]: rest.join() }
  return { ...outbox, environment }
}
