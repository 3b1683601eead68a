import { Names, Stack, Token, TokenComparison } from 'aws-cdk-lib'
import { CfnEventBusPolicy, type IEventBus } from 'aws-cdk-lib/aws-events'
import { AnyPrincipal, Effect, PolicyStatement } from 'aws-cdk-lib/aws-iam'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { Construct } from 'constructs'
import { classicBus, type Publisher } from '../bus.js'
import { CustomEventBus, type CustomEventBusAttributes } from '../custom-bus.js'
import { isSameBus } from '../synth/same-resource.js'
import { addWarnings, invalidConfiguration } from '../synth/validation.js'
import type { Condition } from '../table/access.js'
import { deployInTurn } from './guard-order.js'
import { fromOtherRoles } from './guarded-roles.js'

/** The ID of the outbox's child construct that denies forged events on its bus. */
const BUS_GUARD_ID = 'DenyForgedEvents'

interface GuardedBus<Bus = IEventBus> {
  readonly eventBus: Bus
  /** The sources that the outbox publishes under. */
  readonly sources: readonly string[]
  readonly publishers: readonly IFunction[]
}

/**
 * Lets only these functions and operators publish with the outbox's sources, so consumers can trust that its events were
 * committed. Other sources, including heartbeats, are not affected, so outboxes can share a bus.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-event-bus-perms.html
 *
 * @throws OutboxError INVALID_CONFIGURATION if the bus is in another account, or only one of the two accounts is known
 */
export function guardBus(scope: Construct, { eventBus, sources, publishers }: GuardedBus): void {
  const errors = validateBusAccount(scope, eventBus)
  if (errors.length > 0) throw invalidConfiguration(scope, errors)
  denyOnBus(scope, BUS_GUARD_ID, eventBus, {
    ...fromOtherRoles(scope, publishers),
    'ForAnyValue:StringEquals': { 'events:source': [...sources] },
  })
}

const guardedOnCustomBus = new WeakSet<Construct>()

/**
 * Does what `guardBus` does, for a v2 bus. An event that another bus forwards keeps its source, but is authorised
 * as `PutRawEvents`.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-custom-bus-access-actions.html
 *
 * @throws OutboxError INVALID_CONFIGURATION for a bus whose policy is written elsewhere
 */
export function guardCustomBus(
  scope: Construct & Pick<Publisher, 'migration'>,
  { eventBus, sources, publishers }: GuardedBus<CustomEventBusAttributes>,
): void {
  if (!(eventBus instanceof CustomEventBus) || Stack.of(eventBus) !== Stack.of(scope)) {
    // An error would force the user to unguard the classic bus, which is still in use.
    if (scope.migration !== undefined) {
      const text =
        '`guardEventBus()` guards only the classic bus, because the policy of the v2 bus belongs to its owner. Add the statement from docs/custom-event-bus.md#security to that policy.'
      addWarnings(scope, [{ id: 'unguardedCustomBus', text }])
      return
    }
    throw invalidConfiguration(scope, [
      "Expected `customEventBus` to be created by an outbox of this stack, so that it can be guarded. A v2 bus has one policy, and writing it here would replace its owner's. Leave `guardEventBus()` out, and add the statement from docs/custom-event-bus.md#security to that policy.",
    ])
  }
  if (guardedOnCustomBus.has(scope)) return
  guardedOnCustomBus.add(scope)
  const outboxId = Names.uniqueResourceName(scope, {
    maxLength: 40,
    allowedSpecialCharacters: '',
    separator: '',
  })
  for (const [id, action, key] of [
    [BUS_GUARD_ID, 'events:PutEvents', 'events:source'],
    ['DenyForwardedEvents', 'events:PutRawEvents', 'events:SystemMetadata/AwsSource'],
  ] as const)
    eventBus.addToResourcePolicy(
      new PolicyStatement({
        sid: `${id}${outboxId}`,
        effect: Effect.DENY,
        principals: [new AnyPrincipal()],
        actions: [action],
        resources: [eventBus.eventBusArn],
        conditions: {
          ...fromOtherRoles(scope, publishers),
          'ForAnyValue:StringEquals': { [key]: [...sources] },
        },
      }),
    )
}

/** A policy always applies to the bus of that name in the stack's own account, which could be the wrong bus. */
function validateBusAccount(scope: Construct, eventBus: IEventBus): string[] {
  const here = Stack.of(scope).account
  const there = eventBus.env.account
  switch (Token.compareStrings(here, there)) {
    case TokenComparison.DIFFERENT:
      return [
        `Expected \`eventBus\` to be in the account ${here} so that it can be guarded, got ` +
          `one in ${there}. Ask that account to restrict who may publish.`,
      ]
    case TokenComparison.ONE_UNRESOLVED:
      return [
        `Expected the stack \`${Stack.of(scope).stackName}\` and \`eventBus\` to be in ` +
          'the same account to guard the bus, but only one of their accounts is known. ' +
          "Set `env: { account: '…' }` on the stack, or import the bus by its name.",
      ]
    default:
      return []
  }
}

/** A guard only accepts its sources from its own outbox. Another outbox's events would wait forever. */
export function validateGuardedSource(outbox: Publisher, all: readonly Publisher[]): string[] {
  return all
    .filter((other) => other !== outbox && guardsBusOf(other, outbox))
    .flatMap((other) =>
      outbox.sources
        .filter((source) => other.sources.includes(source))
        .map((source) => {
          const prop = source === outbox.source ? 'source' : 'additionalSources'
          return (
            `Expected \`${prop}\` to differ from the source of the outbox at '${other.node.path}', got \`${source}\` ` +
            `twice: their shared bus only accepts that source from the other outbox. Give each its own \`${prop}\`.`
          )
        }),
    )
}

function guardsBusOf(guard: Publisher, outbox: Publisher): boolean {
  if (
    guardedOnCustomBus.has(guard) &&
    guard.customEventBus?.eventBusArn === outbox.customEventBus?.eventBusArn
  )
    return true
  const bus = classicBus(outbox)
  return (
    bus !== undefined && guard.node.tryFindChild(BUS_GUARD_ID) !== undefined && isSameBus(guard.eventBus, bus)
  )
}

/** https://docs.aws.amazon.com/eventbridge/latest/APIReference/API_PutPermission.html */
const STATEMENT_ID_MAX_CHARACTERS = 64

/** Adds a statement that denies events to the bus's policy. It is added only once per scope and ID. */
export function denyOnBus(scope: Construct, id: string, eventBus: IEventBus, conditions: Condition): void {
  if (scope.node.tryFindChild(id) !== undefined) return
  // CloudFormation identifies the statement by its ID, so it must be unique in the account.
  const rest = {
    maxLength: STATEMENT_ID_MAX_CHARACTERS - id.length,
    allowedSpecialCharacters: '',
    separator: '',
  }
  const statementId = `${id}${Names.uniqueResourceName(scope, rest)}`
  const statement = new PolicyStatement({
    sid: statementId,
    effect: Effect.DENY,
    principals: [new AnyPrincipal()],
    actions: ['events:PutEvents'],
    resources: [eventBus.eventBusArn],
    conditions,
  })
  const policy = new CfnEventBusPolicy(scope, id, {
    eventBusName: eventBus.eventBusName,
    statementId,
    statement: statement.toJSON(),
  })
  deployInTurn(policy, eventBus)
}
