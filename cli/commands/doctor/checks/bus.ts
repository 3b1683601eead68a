import type { StackResourceSummary } from '@aws-sdk/client-cloudformation'
import { DescribeEventBusCommand } from '@aws-sdk/client-eventbridge'
import { PART, withoutHash } from '../../../../lib/deployed-names.js'
import { isCustomBusArn } from '../../../../lib/destination/custom-bus-ids.js'
import { isNotFound } from '../../../../lib/errors.js'
import { requireResource } from '../../shared/aws/find-outbox.js'
import { outboxBuses } from '../../shared/aws/outbox-buses.js'
import { type Check, ok, problem, undoManualChange, unknown } from '../check.js'

/** https://docs.aws.amazon.com/eventbridge/latest/APIReference/API_DescribeEventBus.html */
export const eventBus: Check = {
  name: 'event bus',
  run: async ({ clients, outbox }) => {
    const name = requireResource(outbox, 'eventBusArn')
    if (isCustomBusArn(name)) return []
    try {
      await clients.events.send(new DescribeEventBusCommand({ Name: name }))
      return ok(name)
    } catch (error) {
      if (!isNotFound(error)) throw error
      return problem(`There is no bus ${name}: every event waits`, undoManualChange(outbox))
    }
  },
}

export const customBus: Check = {
  name: 'custom bus',
  run: async ({ clients, outbox }) => {
    const { custom } = outboxBuses(outbox)
    if (custom === undefined) return []
    const { state, reason } = await (await clients.customBus()).describe(custom)
    if (state === 'absent') return problem(`There is no bus ${custom}`, undoManualChange(outbox))
    const what = `${custom} is ${state}${reason ? `: ${reason}` : ''}`
    if (state === 'ACTIVE' || state === 'UPDATING') return ok(what)
    if (state === 'CREATING') return unknown(what, 'wait until the deployment has finished')
    return problem(
      what,
      state === 'UPDATE_FAILED'
        ? 'the bus still works with its old settings; fix the cause and deploy again'
        : 'fix the cause, then replace the bus; events wait in the table until then',
    )
  },
}

/** Maps each guard's construct ID to what happens without that guard. Its statement ID starts with the construct ID. */
const GUARDS: Readonly<Record<string, string>> = {
  DenyForgedEvents: "other roles can publish events with this outbox's source",
  DenyUnencrypted: 'the bus accepts requests without TLS',
}

interface Guard {
  readonly name: string
  readonly logicalId: string
  /** The statement's ID, or its beginning when CloudFormation does not report all of it. */
  readonly sid: string
}

interface Statement {
  readonly Sid?: string
  readonly Effect?: string
}

/**
 * Compares the bus's policy with the guards in the stack. When two statements are added to a bus at the same time, one
 * can be lost although CloudFormation reports success.
 */
export const busPolicy: Check = {
  name: 'bus policy',
  run: async ({ clients, outbox, stack: listStack }) => {
    const { stack, sweeperFunctionName } = outbox
    const { classic, custom } = outboxBuses(outbox)
    if (custom !== undefined && classic === undefined) return []
    if (stack === undefined)
      return unknown('Cannot tell which guards the bus should have', 'pass --stack <name>')
    const guards = guardsOf((await listStack(stack)).resources, sweeperFunctionName)
    if (guards === undefined)
      return unknown("The sweeper has a custom logical ID, so this outbox's guards cannot be identified")
    if (guards.length === 0) return ok('the outbox adds no guard to this bus')
    const { Policy } = await clients.events.send(new DescribeEventBusCommand({ Name: classic }))
    const denials = denialsOf(Policy)
    const missing = guards.filter(({ sid }) => !denials.some(({ Sid }) => Sid?.startsWith(sid)))
    if (missing.length === 0) return ok(`has ${guards.map(({ name }) => name).join(', ')}`)
    return missing.map(({ name, logicalId, sid }) =>
      problem(
        `The guard ${sid} is missing, so ${GUARDS[name]}`,
        `add the Statement of ${logicalId} in stack ${stack} to the bus's permissions in the EventBridge console; deploying the same template does not restore it`,
      ),
    )
  },
}

/** A v2 bus has one policy for all guards, so the stack does not show which of them to expect. */
export const customBusPolicy: Check = {
  name: 'custom bus policy',
  run: async ({ clients, outbox, stack: listStack }) => {
    const { custom } = outboxBuses(outbox)
    if (custom === undefined) return []
    if (outbox.stack === undefined)
      return unknown('Cannot tell which guards the bus should have', 'pass --stack <name>')
    const { resources } = await listStack(outbox.stack)
    const bus = resources.find(
      ({ ResourceType, PhysicalResourceId }) =>
        ResourceType === 'AWS::EventsV2::EventBus' && PhysicalResourceId === custom,
    )
    const policyId = `${withoutHash(bus?.LogicalResourceId)}Policy`
    if (
      bus === undefined ||
      !resources.some(({ LogicalResourceId }) => withoutHash(LogicalResourceId) === policyId)
    )
      return ok('the stack adds no guard to this bus')
    const denials = denialsOf(await (await clients.customBus()).policy(custom))
    const found = Object.keys(GUARDS).filter((name) => denials.some(({ Sid }) => Sid?.startsWith(name)))
    return found.length > 0
      ? ok(`has ${found.join(', ')}`)
      : problem("The bus's policy was deleted or replaced, so its guards are gone", undoManualChange(outbox))
  },
}

function denialsOf(policyText: string | undefined): Statement[] {
  const policy: { readonly Statement?: Statement | Statement[] } = JSON.parse(policyText || '{}')
  return [policy.Statement ?? []].flat().filter(({ Effect }) => Effect === 'Deny')
}

/**
 * Finds the outbox's guards by the prefix that their logical IDs share with the sweeper's. Returns undefined if the
 * sweeper's logical ID was overridden.
 */
function guardsOf(
  resources: readonly StackResourceSummary[],
  sweeperName: string | undefined,
): readonly Guard[] | undefined {
  const sweeper = resources.find(
    ({ ResourceType, PhysicalResourceId }) =>
      ResourceType === 'AWS::Lambda::Function' && PhysicalResourceId === sweeperName,
  )
  const prefix = new RegExp(`^(.*)${PART.sweeper}$`).exec(withoutHash(sweeper?.LogicalResourceId))?.[1]
  if (prefix === undefined) return undefined
  return Object.keys(GUARDS).flatMap((name) => {
    const resource = resources.find(
      ({ LogicalResourceId }) => withoutHash(LogicalResourceId) === `${prefix}${name}`,
    )
    if (resource?.ResourceType !== 'AWS::Events::EventBusPolicy') return []
    const sid = resource.PhysicalResourceId?.split('|').find((part) => part.startsWith(name)) ?? name
    return { name, sid, logicalId: resource.LogicalResourceId ?? name }
  })
}
