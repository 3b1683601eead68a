import { ArnFormat, CfnResource, Duration, Stack, Token, TokenComparison } from 'aws-cdk-lib'
import type { IEventBus } from 'aws-cdk-lib/aws-events'
import {
  AnyPrincipal,
  Effect,
  Grant,
  type IGrantable,
  PolicyDocument,
  PolicyStatement,
  ServicePrincipal,
} from 'aws-cdk-lib/aws-iam'
import type { IKey } from 'aws-cdk-lib/aws-kms'
import { Construct, type IConstruct } from 'constructs'
import { isPlainObject } from '../util/json.js'
import { allowDescribeKey } from './encryption-key.js'
import { TaggedResource } from './synth/tagged-resource.js'
import { DAY_SECONDS, type PropType, seconds, validationError, type Warning } from './synth/validation.js'

/**
 * Settings of a v2 bus that the outbox creates.
 * @experimental
 */
export interface NewCustomEventBusProps {
  /**
   * How long the bus keeps events: 1 to 365 whole days. The first day is included in the price. Keep more than
   * one: a subscriber retries for a day, and events that expire while they wait leave no record.
   * @default Duration.days(3)
   */
  readonly retention?: Duration
}

/**
 * A v2 bus that exists, such as `outbox.customEventBus`.
 * @experimental
 */
export interface CustomEventBusAttributes {
  /** The full ARN, which ends in `:event-busv2/NAME/ID`. For the CDK's `CfnEventBus`, pass its `attrEventBusArn`. */
  readonly eventBusArn: string
  /**
   * The key that encrypts the bus. Publishers are granted `kms:Decrypt` on it, which EventBridge requires.
   * @default - a key that AWS owns
   */
  readonly encryptionKey?: IKey
}

/**
 * A step of the move from a classic bus to a v2 bus. In both steps, consumers listen to both buses. Events go to
 * the classic bus in `listen`, and to the v2 bus in `publish`.
 * @experimental
 */
export type BusMigration = 'listen' | 'publish'

interface BusProps {
  readonly customEventBus?: boolean | NewCustomEventBusProps | CustomEventBusAttributes
  readonly migration?: BusMigration
  readonly eventBus?: IEventBus
  readonly eventArchive?: object
  readonly encryptionKey?: IKey
}

export const EXISTING_CUSTOM_BUS: PropType = {
  expected: '`{ eventBusArn }`',
  accepts: (value) =>
    isExisting(value) &&
    typeof value.eventBusArn === 'string' &&
    (Construct.isConstruct(value) || hasOnly(value, ['eventBusArn', 'encryptionKey', 'retention'])),
}

export const CUSTOM_BUS: PropType = {
  expected:
    '`true`, `{ retention }` or `{ eventBusArn }` with an optional `encryptionKey` (a new bus uses the key of the outbox)',
  // Reject any other object. It was meant to name an existing bus, and must not create a new one that nobody listens
  // to.
  accepts: (value) =>
    typeof value === 'boolean' || EXISTING_CUSTOM_BUS.accepts(value) || hasOnly(value, ['retention']),
}

function hasOnly(value: unknown, keys: readonly string[]): boolean {
  return (
    isPlainObject(value) &&
    Object.entries(value).every(([key, member]) => keys.includes(key) && member !== null)
  )
}

function isExisting(bus: unknown): bus is CustomEventBusAttributes {
  return typeof bus === 'object' && bus !== null && 'eventBusArn' in bus
}

/** Returns the user's custom bus, or creates one. Returns `undefined` if the outbox uses none. */
export function customEventBus(
  scope: Construct,
  name: string,
  { customEventBus: given, encryptionKey }: BusProps,
): CustomEventBusAttributes | undefined {
  if (!given) return undefined
  if (isExisting(given)) return given
  const retention = given === true ? undefined : given.retention
  return new CustomEventBus(scope, 'CustomEventBus', { name, retention, encryptionKey })
}

interface BusSettings extends NewCustomEventBusProps {
  readonly name: string
  readonly encryptionKey?: IKey
}

/**
 * The bus is deleted with its stack: the name of a retained bus would block the next deployment, and the table still
 * has the events.
 */
export class CustomEventBus extends Construct implements CustomEventBusAttributes {
  readonly eventBusArn: string
  readonly retention: Duration
  readonly encryptionKey?: IKey
  readonly policy: PolicyDocument = new PolicyDocument()

  constructor(scope: Construct, id: string, { name, retention, encryptionKey }: BusSettings) {
    super(scope, id)
    this.encryptionKey = encryptionKey
    this.retention = retention ?? Duration.days(3)
    this.eventBusArn = new TaggedResource(this, 'Resource', {
      type: 'AWS::EventsV2::EventBus',
      properties: {
        Name: name,
        StorageConfiguration: { RetentionPeriodInDays: this.retention.toDays() },
        EncryptionConfiguration: encryptionKey && { KmsKeyIdentifier: encryptionKey.keyArn },
      },
    }).ref
    new CfnResource(this, 'Policy', {
      type: 'AWS::EventsV2::ResourcePolicy',
      properties: { EventBusArn: this.eventBusArn, PolicyDocument: this.policy },
    })
    this.addToResourcePolicy(
      new PolicyStatement({
        sid: 'DenyUnencrypted',
        effect: Effect.DENY,
        principals: [new AnyPrincipal()],
        actions: ['events:PutEvents'],
        resources: [this.eventBusArn],
        conditions: { Bool: { 'aws:SecureTransport': 'false' } },
      }),
    )
    if (encryptionKey !== undefined) allowBusKey(this, name, encryptionKey)
  }

  /** A bus has one policy, which is written as a whole. All outboxes on the bus share it. */
  addToResourcePolicy(statement: PolicyStatement): void {
    this.policy.addStatements(statement)
  }
}

/**
 * Names the bus by a pattern, because the key must allow it before the bus and its ID exist.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-custom-bus-encryption.html
 */
function allowBusKey(scope: Construct, name: string, key: IKey): void {
  const arn = Stack.of(scope).formatArn({
    service: 'events',
    resource: 'event-busv2',
    resourceName: `${name}/*`,
  })
  key.addToResourcePolicy(
    new PolicyStatement({
      principals: [new ServicePrincipal('events.amazonaws.com')],
      actions: [
        'kms:Decrypt',
        'kms:Encrypt',
        'kms:GenerateDataKeyWithoutPlaintext',
        'kms:ReEncryptFrom',
        'kms:ReEncryptTo',
      ],
      resources: ['*'],
      conditions: { StringLike: { 'kms:EncryptionContext:aws:events:event-busv2:arn': arn } },
    }),
  )
  allowDescribeKey(key)
}

export function grantPublish(grantee: IGrantable, bus: CustomEventBusAttributes): void {
  Grant.addToPrincipal({ grantee, actions: ['events:PutEvents'], resourceArns: [bus.eventBusArn] })
  bus.encryptionKey?.grantDecrypt(grantee)
}

export function validateCustomBus(scope: IConstruct, props: BusProps): string[] {
  const { customEventBus: bus, migration } = props
  if (!bus)
    return migration === undefined
      ? []
      : [
          'Expected `customEventBus` together with `migration`. Name the bus to move to, or leave `migration` out.',
        ]
  return [...validateMigration(props), ...(bus === true ? [] : validateBusSettings(scope, bus))]
}

function validateMigration({ migration, eventBus, eventArchive }: BusProps): string[] {
  if (migration === 'listen' || migration === 'publish') return []
  if (migration !== undefined) return [validationError('migration', "be 'listen' or 'publish'", migration)]
  return [
    ...(eventBus === undefined
      ? []
      : [
          "Expected `eventBus` or `customEventBus`, got both. To move from one to the other, start with `migration: 'listen'`. After the move, leave `eventBus` out.",
        ]),
    ...(eventArchive === undefined
      ? []
      : [
          'Expected no `eventArchive` with `customEventBus`: only a classic bus has archives. Use `customEventBus: { retention }` or `archive: true`. Removing a deployed `eventArchive` deletes the events in it.',
        ]),
  ]
}

const MAX_RETENTION_DAYS = 365

function validateBusSettings(
  scope: IConstruct,
  bus: NewCustomEventBusProps | CustomEventBusAttributes,
): string[] {
  if (isExisting(bus))
    return !Construct.isConstruct(bus) && 'retention' in bus && bus.retention !== undefined
      ? [
          'Expected `customEventBus` to have `eventBusArn` or `retention`, got both. Set the retention where the bus is created.',
        ]
      : validateCustomBusArn(scope, bus)
  if (bus.retention === undefined || bus.retention.isUnresolved()) return []
  const days = seconds(bus.retention) / DAY_SECONDS
  return Number.isInteger(days) && days >= 1 && days <= MAX_RETENTION_DAYS
    ? []
    : [validationError('customEventBus.retention', `be 1 to ${MAX_RETENTION_DAYS} whole days`, days)]
}

const CUSTOM_BUS_ARN = /^arn:[^:]+:events:[^:]+:[^:]+:event-busv2\/[^/]+\/[^/*\s]+$/

/** Publishers and subscribers may be in another account than the bus, but not in another Region. */
export function validateCustomBusArn(scope: IConstruct, bus: CustomEventBusAttributes): string[] {
  const { eventBusArn } = bus
  // A classic bus of the CDK has an `eventBusArn` too.
  if ('grantPutEventsTo' in bus || eventBusArn.includes(':event-bus/'))
    return ['Expected `customEventBus` to be a v2 bus, got a classic one. Pass it as `eventBus`.']
  if (!Token.isUnresolved(eventBusArn) && !CUSTOM_BUS_ARN.test(eventBusArn))
    return [
      validationError(
        'customEventBus.eventBusArn',
        'be an ARN that ends in `:event-busv2/NAME/ID`',
        eventBusArn,
      ),
    ]
  const there = differing('region', scope, bus)
  return there === undefined
    ? []
    : [
        `Expected \`customEventBus\` to be in ${Stack.of(scope).region}, the Region of the stack, got one in ${there}. Use a bus in the same Region.`,
      ]
}

/** The bus's account or Region, if it is known to differ from the stack's. */
function differing(
  place: 'account' | 'region',
  scope: IConstruct,
  bus: CustomEventBusAttributes,
): string | undefined {
  const stack = Stack.of(scope)
  const home =
    bus instanceof CustomEventBus
      ? Stack.of(bus)
      : stack.splitArn(bus.eventBusArn, ArnFormat.SLASH_RESOURCE_NAME)
  const there = home[place] ?? stack[place]
  return Token.compareStrings(stack[place], there) === TokenComparison.DIFFERENT ? there : undefined
}

export function customBusWarnings(
  scope: IConstruct,
  bus: CustomEventBusAttributes | undefined,
): readonly Warning[] {
  if (bus === undefined) return []
  const owner = differing('account', scope, bus)
  if (owner === undefined) return []
  return [
    {
      id: 'foreignBus',
      text: `The v2 bus belongs to the account ${owner}. Every event waits until that account lets ${Stack.of(scope).account} call \`events:PutEvents\`, for example through AWS RAM.`,
    },
  ]
}

export function stoppedArchiveWarnings({ migration, eventArchive }: BusProps): readonly Warning[] {
  if (migration !== 'publish' || eventArchive === undefined) return []
  return [
    {
      id: 'eventArchiveStopped',
      text: '`eventArchive` records only the classic bus, so it gets no new events, and the last step of the migration deletes it. Use `archive: true` instead.',
    },
  ]
}
