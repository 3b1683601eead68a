import type { Duration } from 'aws-cdk-lib'
import type { IEventBus, IRule } from 'aws-cdk-lib/aws-events'
import type { IKey } from 'aws-cdk-lib/aws-kms'
import type { IFunction, Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { IConstruct } from 'constructs'
import { CONSUMER_NAME } from '../../environment.js'
import { classicBus } from '../bus.js'
import { type CustomEventBusAttributes, EXISTING_CUSTOM_BUS } from '../custom-bus.js'
import { validateEncryptionKey } from '../encryption-key.js'
import { functionOf } from '../function.js'
import type { DefaultAlarms } from '../monitoring/consumer-monitoring.js'
import { QUEUE_RETENTION } from '../queue.js'
import { finalDuration } from '../synth/final-values.js'
import {
  ARRAY,
  CONSTRUCT,
  DURATION,
  FLAG,
  type PropTypes,
  validateDuration,
  validationError,
} from '../synth/validation.js'
import { validateTableEncryption } from '../table/table.js'
import type { EventOrigin, TypedEvent } from './consumer-props.js'
import { validateHandler } from './handler.js'
import {
  formerReceiveCount,
  type HoldProps,
  type HoldSettings,
  holdSettings,
  receiveCount,
  validateHold,
  validateHoldCombination,
} from './hold.js'
import {
  type GivenInboxProps,
  type InboxSettings,
  inboxSettings,
  validateInbox,
  validateOwnInbox,
} from './inbox.js'
import { withoutNulls } from './null-props.js'
import { type GivenQueueProps, type QueueSettings, queueSettings, validateQueue } from './queues.js'
import { RateLimit, validateRateLimit } from './rate-limit.js'
import {
  type ConsumerRetryProps,
  type ConsumerRetrySettings,
  consumerRetrySettings,
  lastingVisibility,
} from './retry.js'
import {
  type FilterProps,
  type ListedEvent,
  type OriginOptions,
  type Selection,
  validateEvents,
  validateFilter,
  validateOrigin,
} from './rule.js'
import { validateShapes } from './shapes.js'
import { chooseSources, validateSources } from './sources.js'
import { validateStartFrom } from './subscriber.js'
import { userQueueProps, validateUserQueue } from './user-queue.js'
import { validateUserRule } from './user-rule.js'

/** The props as untyped code may pass them: every prop is optional, and any combination is possible. */
export interface GivenConsumerProps extends GivenQueueProps {
  readonly outbox?: EventOrigin
  readonly eventBus?: IEventBus
  readonly customEventBus?: CustomEventBusAttributes
  readonly startFrom?: string
  readonly source?: string
  readonly sources?: readonly string[]
  readonly handler?: IFunction
  readonly consumerName?: string
  readonly events?: readonly (TypedEvent | string)[]
  readonly allEvents?: boolean
  readonly allEventsOf?: string
  readonly filter?: FilterProps
  readonly replays?: boolean
  readonly inbox?: boolean | GivenInboxProps
  readonly hold?: HoldProps
  readonly retry?: boolean | ConsumerRetryProps
  readonly encryptionKey?: IKey
  readonly rule?: IRule
  readonly compact?: boolean
  readonly rateLimit?: RateLimit
}

/** Both forms of a consumer become this at the entrance. */
export interface ConsumerInput {
  readonly props: GivenConsumerProps & { readonly handler: IFunction }
  readonly traits: ConsumerTraits
}

/** What the props cannot say. */
export interface ConsumerTraits
  extends Pick<Selection, 'listedEvents' | 'aggregateTypes' | 'handledTypes' | 'order' | 'guessedStart'>,
    Pick<QueueSettings, 'isWindowOfBatch'> {
  /** The name that the function's definition must have. */
  readonly definitionName?: string
  /** Whether a write without a `TableName` goes to the user's table that holds the inbox, even with an outbox. */
  readonly writesToInboxTable: boolean
  /** Whether the visibility timeout grows, so that the queue's receives last for all retries. */
  readonly fitsVisibility: boolean
  /** Whether it can have been deployed with 0.3.0, whose queues allowed more receives. */
  readonly keepsFormerReceives: boolean
  /** Where its alarms come from. Not set if it has none until the app asks for them. */
  readonly defaultAlarms?: DefaultAlarms
}

/** The traits of a consumer that has nothing but its props. */
const NO_TRAITS: ConsumerTraits = {
  listedEvents: [],
  aggregateTypes: [],
  writesToInboxTable: false,
  fitsVisibility: false,
  keepsFormerReceives: false,
}

/** The older form has no definition. `definition.ts` reads the other one. */
export function olderFormInput(given: ConsumerInput['props']): ConsumerInput {
  const props = withoutNulls(given)
  const listedEvents = Array.isArray(props?.events) ? props.events.map(listedEvent) : []
  const fix =
    "Use `start: 'first'` in the handler and replay any older events, or use `fifo` instead of `hold`."
  const guessedStart = props?.hold === undefined ? undefined : { setting: 'hold', fix }
  return { props, traits: { ...NO_TRAITS, listedEvents, guessedStart, keepsFormerReceives: true } }
}

/** The older form takes a name, or any object with a `type`. Only an event definition's `source` counts. */
function listedEvent(event: TypedEvent | string): ListedEvent {
  const { type, aggregateType, schema, source, shape, aggregateIdPath, upcast, transforms } = Object(event)
  const ownSource = typeof source === 'string' && schema !== undefined ? source : undefined
  return { type, aggregateType, schema, source: ownSource, shape, aggregateIdPath, upcast, transforms }
}

export const CONSUMER_PROP_TYPES: PropTypes = {
  outbox: CONSTRUCT,
  eventBus: CONSTRUCT,
  customEventBus: EXISTING_CUSTOM_BUS,
  handler: CONSTRUCT,
  encryptionKey: CONSTRUCT,
  queue: CONSTRUCT,
  rule: CONSTRUCT,
  'inbox.table': CONSTRUCT,
  compact: FLAG,
  rateLimit: {
    expected:
      "a construct such as `new RateLimit(this, 'Provider', { events: 2, per: Duration.seconds(1) })`",
    accepts: (value) => value instanceof RateLimit,
  },
  events: ARRAY,
  sources: ARRAY,
  retention: DURATION,
  visibilityTimeout: DURATION,
  maxBatchingWindow: DURATION,
  'inbox.ttl': DURATION,
  'hold.deadline': DURATION,
  'hold.retryAfter': DURATION,
  retry: {
    expected: '`true` or an object such as `{ giveUpAfter: Duration.hours(6) }`',
    accepts: (value) => typeof value === 'boolean' || (typeof value === 'object' && !DURATION.accepts(value)),
  },
  'retry.giveUpAfter': DURATION,
  'retry.backoffBase': DURATION,
  'retry.backoffCap': DURATION,
  'retry.keepDeadLettersFor': DURATION,
}

/** What the user asked for, with every default filled in. */
export interface ConsumerSettings extends QueueSettings, OriginOptions, Selection, ConsumerTraits {
  readonly name: string
  readonly handlerFunction?: LambdaFunction
  readonly startFrom: string
  readonly compact: boolean
  readonly hasRateLimit: boolean
  readonly inbox?: InboxSettings
  readonly hold?: HoldSettings
  readonly retry?: ConsumerRetrySettings
  /** The receives that the consumer needs. A queue that the construct makes can allow more. */
  readonly maxReceiveCount: number
  /** The receives that 0.3.0 gave its queue. */
  readonly formerReceiveCount?: number
  /** If not set, keys that AWS owns are used. */
  readonly encryptionKey?: IKey
}

/**
 * @param id the construct's ID
 * @param timeout overrides the timeout that the handler was created with
 */
export function consumerSettings(
  id: string,
  props: GivenConsumerProps,
  traits: ConsumerTraits = NO_TRAITS,
  timeout?: Duration,
): ConsumerSettings {
  const handlerFunction = props.handler === undefined ? undefined : functionOf(props.handler)
  const queue = queueSettings(props, timeout ?? handlerFunction?.timeout)
  const retry = consumerRetrySettings(props.retry)
  const hold =
    props.hold === undefined ? undefined : holdSettings(props.hold, { retry, ...queue }, props.outbox)
  // Synth calls this hundreds of times, and V8 is slow to extend an object that begins with a spread.
  const tries = { hold, retry, maxReceiveCount: props.maxReceiveCount ?? receiveCount(hold, retry), ...queue }
  return {
    name: props.consumerName ?? id,
    ...traits,
    handlerFunction,
    eventBus: props.eventBus ?? (props.outbox && classicBus(props.outbox)),
    customEventBus: props.customEventBus ?? props.outbox?.customEventBus,
    startFrom: props.startFrom ?? 'latest',
    compact: props.compact ?? props.outbox?.isCompact ?? false,
    hasRateLimit: Boolean(props.rateLimit),
    sources: chooseSources(props, traits),
    eventTypes: props.events?.map((event) => (typeof event === 'string' ? event : event?.type)),
    allEvents: props.allEvents === true,
    allEventsOf: props.allEventsOf,
    filter: props.filter,
    replays: props.replays ?? false,
    inbox: inboxSettings(props.inbox, props.hold !== undefined),
    ...tries,
    formerReceiveCount: traits.keepsFormerReceives ? formerReceiveCount(props.hold, tries) : undefined,
    ...(traits.fitsVisibility && { visibilityTimeout: lastingVisibility(tries) }),
    encryptionKey: props.encryptionKey,
  }
}

/** The resources whose properties other settings depend on. */
interface TunableConsumer extends IConstruct {
  readonly queue: IConstruct
  readonly mapping: IConstruct
}

/** Returns the settings after aspects and overrides have been applied, with the defaults recalculated. */
export function finalConsumerSettings(
  { node, queue, mapping }: TunableConsumer,
  props: GivenConsumerProps,
  traits: ConsumerTraits,
  handlerFunction: LambdaFunction,
): ConsumerSettings {
  const changed = {
    ...props,
    retention: finalDuration(queue, 'messageRetentionPeriod') ?? props.retention,
    maxBatchingWindow: finalDuration(mapping, 'maximumBatchingWindowInSeconds') ?? props.maxBatchingWindow,
    ...(props.queue && userQueueProps(props.queue)),
  }
  return consumerSettings(node.id, changed, traits, finalDuration(handlerFunction, 'timeout'))
}

/** Returns one error per invalid prop. */
export function validateConsumer(
  consumer: IConstruct,
  props: GivenConsumerProps,
  settings: ConsumerSettings,
): string[] {
  return [
    ...validateOrigin(consumer, props, settings),
    ...validateSources(props, settings),
    ...validateStartFrom(settings.startFrom, settings.customEventBus),
    ...validateEvents(settings),
    ...validateCombination(props, settings),
    ...validateUserQueue(props),
    ...validateUserRule(props, settings),
    ...validateRateLimit(consumer, { ...props, ...settings, inbox: settings.inbox }),
    ...validateShapes(props, settings),
    ...(settings.filter === undefined ? [] : validateFilter(settings.filter)),
    // Unresolved names are rejected too, because keys and permissions are built from the name.
    ...(CONSUMER_NAME.test(settings.name)
      ? []
      : [validationError('consumerName', 'be 1 to 64 characters of `A-Z a-z 0-9 _ . -`', settings.name)]),
    ...validateHandler(consumer, settings.handlerFunction),
    ...validateEncryptionKey(consumer, props.encryptionKey),
    ...validateDuration('retention', settings.retention, 60, QUEUE_RETENTION.toSeconds()),
    ...validateQueue(props, settings),
    ...validateInbox(settings.inbox, settings.retention),
    ...(settings.inbox !== undefined && settings.inbox.table === undefined
      ? validateTableEncryption(consumer, settings.encryptionKey)
      : []),
    ...validateHold(settings),
  ]
}

/** Rejects the combinations that the types forbid, for apps that run without a type check. */
function validateCombination(props: GivenConsumerProps, settings: ConsumerSettings): string[] {
  return [
    ...(settings.fifo && props.maxBatchingWindow !== undefined
      ? [
          'Expected no `maxBatchingWindow` with `fifo`: Lambda does not support it for FIFO queues. Leave it out.',
        ]
      : []),
    ...(settings.hold === undefined ? [] : validateHoldCombination(props, settings)),
    ...(settings.inbox === undefined || settings.inbox.table !== undefined
      ? []
      : validateOwnInbox(props.inbox)),
  ]
}
