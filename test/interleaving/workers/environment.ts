import { EventBridgeClient, type PutEventsCommandInput } from '@aws-sdk/client-eventbridge'
import { LambdaClient } from '@aws-sdk/client-lambda'
import { type SendMessageCommandInput, SQSClient } from '@aws-sdk/client-sqs'
import type { Archive } from '../../../lib/archive/archived-event.js'
import { DeadLetterQueue } from '../../../lib/dead-letter/send-notices.js'
import { EventBridgeDestination } from '../../../lib/destination/event-bridge-destination.js'
import { LambdaRelayMapping } from '../../../lib/sweeper/grace.js'
import type { TelemetrySink } from '../../../lib/telemetry/sink.js'
import type { Clock } from '../../../lib/util/clock.js'
import { awsError, BUS, CALL_TIMEOUT } from '../../support/delivery/event-bridge.js'
import type { Bus } from '../aws/bus.js'
import { type CallGate, type Calls, stubClient } from '../aws/calls.js'
import type { Queues } from '../aws/queues.js'
import type { Observer } from '../checks/observer.js'
import type { Worker } from './workers.js'

/** The fake services that all workers share. */
export interface Services {
  readonly calls: Calls
  readonly bus: Bus
  readonly queues: Queues
  readonly mapping: FakeMapping
  readonly archive: FakeArchive
  readonly now: () => number
}

export interface FakeMapping {
  state: 'Enabled' | 'Disabled'
  changedAt: number
}

const REGION = 'eu-west-1'
const EVENT_BRIDGE = new EventBridgeClient({ region: REGION })
const SQS = new SQSClient({ region: REGION })
const LAMBDA = new LambdaClient({ region: REGION })
const NO_TELEMETRY: TelemetrySink = {
  count: () => undefined,
  level: () => undefined,
  milliseconds: () => undefined,
  seconds: () => undefined,
  flush: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
}

/** One Lambda execution environment. Its clients' calls wait until the simulation releases them. */
export class Environment {
  readonly telemetry: TelemetrySink = NO_TELEMETRY
  readonly gate: CallGate
  readonly clock: Clock
  readonly destination: EventBridgeDestination
  readonly deadLetterQueue: DeadLetterQueue
  readonly mapping: LambdaRelayMapping
  /** Undefined if the archive was off when this environment started. */
  readonly archive: Archive | undefined
  /** The current or most recent invocation. */
  worker: Worker
  /** Whether its process has died or will not be reused. */
  isRetired = false
  /** Since when every check by this environment has found the mapping disabled. */
  disabledSince: number | undefined
  #disabledAt = 0
  #busSeenAt = Number.NEGATIVE_INFINITY
  readonly #services: Services

  constructor(worker: Worker, services: Services) {
    const { calls, now, archive } = services
    this.worker = worker
    this.#services = services
    this.gate = { suspend: (spec) => calls.suspend(this.worker, spec) }
    this.clock = {
      now,
      sleep: (milliseconds) =>
        this.gate.suspend({ name: 'sleep', effect: () => undefined, wakesAt: now() + milliseconds }),
    }
    this.destination = new EventBridgeDestination({
      client: this.#eventBridge(),
      eventBusArn: BUS,
      name: 'shop-outbox',
      callTimeout: CALL_TIMEOUT,
      clock: this.clock,
    })
    this.deadLetterQueue = new DeadLetterQueue({ client: this.#sqs(), queueUrl: 'https://dead-letters' })
    this.mapping = new LambdaRelayMapping({ client: this.#lambda(), mappingId: 'the-mapping' })
    this.archive = archive.isOn ? { write: (_, lines) => this.#putObject(lines) } : undefined
  }

  #putObject(lines: Buffer): Promise<void> {
    return this.gate.suspend({
      name: 'PutObject',
      effect: ({ worker }) => this.#services.archive.write(worker, lines),
      failure: () => awsError('SlowDown', 503),
    })
  }

  #eventBridge(): EventBridgeClient {
    const { bus, now } = this.#services
    return stubClient(EVENT_BRIDGE, {
      DescribeEventBusCommand: () =>
        this.gate.suspend({
          name: 'DescribeEventBus',
          effect: ({ getsResponse }) => {
            const response = bus.describe()
            if (getsResponse) this.#busSeenAt = now()
            return response
          },
          failure: eventBridgeFailure,
        }),
      PutEventsCommand: (input: PutEventsCommandInput) =>
        this.gate.suspend({
          name: 'PutEvents',
          about: bus.namesOf(input),
          effect: (context) => bus.put(input, context, this.#busSeenAt),
          failure: eventBridgeFailure,
          crashesCaller: () => bus.crashesCaller(input),
        }),
    })
  }

  #sqs(): SQSClient {
    const { queues } = this.#services
    return stubClient(SQS, {
      SendMessageCommand: ({ MessageBody }: SendMessageCommandInput) =>
        this.gate.suspend({
          name: 'SendMessage',
          effect: () => {
            queues.sendNotice(String(MessageBody))
            return {}
          },
          failure: () => awsError('ServiceUnavailable', 503),
        }),
    })
  }

  #lambda(): LambdaClient {
    const { mapping, now } = this.#services
    return stubClient(LAMBDA, {
      GetEventSourceMappingCommand: () =>
        this.gate.suspend({
          name: 'GetEventSourceMapping',
          effect: () => {
            const { state, changedAt } = mapping
            if (state === 'Enabled') this.disabledSince = undefined
            else if (this.disabledSince === undefined || this.#disabledAt !== changedAt) {
              this.disabledSince = now()
              this.#disabledAt = changedAt
            }
            return { State: state, LastModified: new Date(changedAt) }
          },
          failure: () => awsError('TooManyRequestsException', 429),
        }),
    })
  }
}

function eventBridgeFailure(failureBits: number): Error {
  return failureBits % 2 === 0
    ? awsError('InternalException', 500, 'Service Unavailable')
    : Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' })
}

/** The archive bucket. `isOn` decides whether new execution environments are configured to use it. */
export class FakeArchive {
  isOn: boolean
  readonly #observer: Observer

  constructor(observer: Observer, isOn: boolean) {
    this.#observer = observer
    this.isOn = isOn
  }

  write(worker: Worker, lines: Buffer): void {
    for (const line of lines.toString('utf8').trimEnd().split('\n'))
      this.#observer.archived(worker, JSON.parse(line))
  }
}
