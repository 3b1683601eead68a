import { Lazy, RemovalPolicy, Stack, Token, TokenComparison } from 'aws-cdk-lib'
import { CfnEventBus, EventBus, type EventPattern, type IEventBus, Match } from 'aws-cdk-lib/aws-events'
import { PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import type { IKey } from 'aws-cdk-lib/aws-kms'
import { type IQueue, Queue } from 'aws-cdk-lib/aws-sqs'
import type { Construct, IConstruct } from 'constructs'
import { PART } from '../deployed-names.js'
import { MIGRATION_BUS_VARIABLE } from '../environment.js'
import { REPLAY_MARK } from '../store/layout.js'
import { reportAddedKey } from './added-queue-key.js'
import type { BusMigration, CustomEventBusAttributes } from './custom-bus.js'
import { allowDescribeKey } from './encryption-key.js'
import { encryptedQueue, NO_DEAD_LETTERS, QUEUE_RETENTION } from './queue.js'
import { finalProperty } from './synth/final-values.js'
import { validateEnvironment, type Warning } from './synth/validation.js'

/** An outbox has a classic bus or a v2 bus. During a migration it has both. */
export interface Buses {
  /** Reading this throws if there is no classic bus. Use `classicBus` instead. */
  readonly eventBus: IEventBus
  readonly customEventBus?: CustomEventBusAttributes
  readonly migration?: BusMigration
}

interface BusChoice {
  readonly customEventBus?: boolean | object
  readonly migration?: BusMigration
}

export function hasClassicBus({ customEventBus, migration }: BusChoice): boolean {
  return !customEventBus || migration !== undefined
}

export function classicBus(outbox: Buses): IEventBus | undefined {
  return hasClassicBus(outbox) ? outbox.eventBus : undefined
}

export function publishesToCustomBus({ customEventBus, migration }: BusChoice): boolean {
  return Boolean(customEventBus) && migration !== 'listen'
}

/** The one bus that events are sent to. */
export function destinationArn(outbox: Buses): string {
  const custom = publishesToCustomBus(outbox) ? outbox.customEventBus : undefined
  return (custom ?? outbox.eventBus).eventBusArn
}

/** Tells the CLI which bus of a migration gets no events. */
export function migrationEnvironment(outbox: Buses): Record<string, string> {
  const { customEventBus, migration } = outbox
  if (customEventBus === undefined || migration === undefined) return {}
  return {
    [MIGRATION_BUS_VARIABLE]: (migration === 'listen' ? customEventBus : outbox.eventBus).eventBusArn,
  }
}

interface OutboxBus {
  readonly eventBus: IEventBus
  /** Not set if the user supplied the bus, or if the bus does not use the user's KMS key. */
  readonly eventBusDeadLetterQueue?: Queue
}

/**
 * Returns the user's bus, or creates one. With a key, EventBridge may be unable to read events that it accepted, for
 * example because the key was disabled. Those go to the bus's dead-letter queue, which therefore does not use that key.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-encryption-event-bus-dlq.html
 *
 * @param eventBusName the new bus's name, which includes the stack name. The CDK's default only uses the construct
 * path, so it would clash if one app were deployed under two stack names.
 */
export function outboxBus(
  scope: Construct,
  eventBusName: string,
  { eventBus, encryptionKey }: { readonly eventBus?: IEventBus; readonly encryptionKey?: IKey },
): OutboxBus {
  if (eventBus !== undefined) return { eventBus }
  if (encryptionKey === undefined) return { eventBus: new EventBus(scope, 'EventBus', { eventBusName }) }
  const eventBusDeadLetterQueue = new Queue(scope, PART.busDeadLetterQueue, {
    ...encryptedQueue(undefined),
    ...NO_DEAD_LETTERS,
    retentionPeriod: QUEUE_RETENTION,
    removalPolicy: RemovalPolicy.RETAIN,
  })
  reportAddedKey(eventBusDeadLetterQueue, 'service')
  const made = new EventBus(scope, 'EventBus', {
    eventBusName,
    // Lets EventBridge use the key for this bus.
    kmsKey: encryptionKey,
    deadLetterQueue: eventBusDeadLetterQueue,
  })
  allowDescribeKey(encryptionKey)
  allowEventBridge(eventBusDeadLetterQueue, made.eventBusArn)
  return { eventBus: made, eventBusDeadLetterQueue }
}

/** `EventBus.fromEventBusArn` also accepts the ARN of a v2 bus, which has no rules. */
export function validateClassicBus(eventBus: IEventBus | undefined): string[] {
  return String(eventBus?.eventBusArn).includes(':event-busv2/')
    ? ['Expected `eventBus` to be a classic bus, got a v2 bus. Pass it as `customEventBus: { eventBusArn }`.']
    : []
}

export interface Publisher extends IConstruct, Buses {
  readonly source: string
  readonly sources: readonly string[]
}

/** PutEvents reaches buses of its own Region only. https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-cross-region.html */
export function validateBusRegion(outbox: Publisher): string[] {
  if (!hasClassicBus(outbox)) return []
  return validateEnvironment(outbox, {
    path: 'eventBus',
    resource: outbox.eventBus,
    whose: 'the outbox',
    places: ['region'],
    fix: (here) => `Send to a bus in ${here} with a rule that forwards to the other.`,
  })
}

/** https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-cross-account.html */
export function foreignBusWarnings(outbox: Publisher): readonly Warning[] {
  if (!hasClassicBus(outbox)) return []
  const here = Stack.of(outbox).account
  const there = outbox.eventBus.env.account
  if (Token.compareStrings(here, there) !== TokenComparison.DIFFERENT) return []
  return [
    {
      id: 'foreignBus',
      text:
        `The bus belongs to the account ${there}. Until its policy lets the account ${here} call \`events:PutEvents\` ` +
        'and `events:DescribeEventBus` there, every event waits: docs/keys-and-networks.md#a-bus-of-another-account has the policy.',
    },
  ]
}

/**
 * Refers to a bus in another stack of this app by name, and adds a dependency between the stacks. A normal reference
 * would create an export. CloudFormation cannot change an export that is in use, so the producer could not replace its
 * bus while it has consumers.
 * https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/using-cfn-stack-exports.html
 */
export function busWithoutExport(scope: Construct, eventBus: IEventBus): IEventBus {
  const home = Stack.of(eventBus)
  const resource = eventBus.node.defaultChild
  // A bus from another copy of the CDK fails `instanceof`, and so keeps its export. Deployed stacks may import that
  // export, and CloudFormation refuses to remove one that is in use.
  if (Stack.of(scope) === home || !(resource instanceof CfnEventBus)) return eventBus
  if (typeof finalProperty(resource, 'name') !== 'string') return eventBus
  scope.node.addDependency(resource)
  return EventBus.fromEventBusName(scope, 'EventBus', finalBusName(eventBus, eventBus.eventBusName))
}

/** The name that a bus of this app has in the template, or `fallback` if only the deployment knows it. */
export function finalBusName(eventBus: IEventBus | CfnEventBus, fallback: string): string {
  return Lazy.uncachedString({
    produce: () => {
      const name = finalProperty(eventBus, 'name')
      return typeof name === 'string' ? name : fallback
    },
  })
}

/**
 * Lets EventBridge put messages into a queue, for one rule or bus.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-use-resource-based.html#eb-sqs-permissions
 */
export function allowEventBridge(queue: IQueue, sourceArn: string): void {
  queue.addToResourcePolicy(
    new PolicyStatement({
      principals: [new ServicePrincipal('events.amazonaws.com')],
      actions: ['sqs:SendMessage'],
      resources: [queue.queueArn],
      conditions: { ArnEquals: { 'aws:SourceArn': sourceArn } },
    }),
  )
}

/**
 * Excludes the outbox's replays, which carry a mark in `resources`. A pattern treats an empty array as a missing field,
 * so `anything-but` alone would drop every normal event. `exists: false` lets those through.
 *
 * An array matches if any one element does. A pattern therefore cannot exclude a mark among other resources, which is
 * why the mark is a replay's only resource.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-event-patterns-arrays.html
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-create-pattern-operators.html
 */
export function noOutboxReplay(): EventPattern {
  return { resources: Match.anyOf(Match.doesNotExist(), Match.anythingBut(REPLAY_MARK)) }
}

/** Excludes the outbox's replays and EventBridge's own, which carry `replay-name`. */
export function noReplay(): EventPattern {
  return {
    ...noOutboxReplay(),
    // EventBridge supports this field in patterns, but the CDK's type does not have it.
    ...{ 'replay-name': Match.doesNotExist() },
  }
}
