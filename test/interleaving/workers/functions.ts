import type { DynamoDBBatchResponse, DynamoDBStreamEvent, SQSBatchResponse, SQSEvent } from 'aws-lambda'
import { Redrive } from '../../../lib/dead-letter/redrive.js'
import { Sender } from '../../../lib/delivery/sender.js'
import { Relay } from '../../../lib/relay/relay.js'
import { Sweeper } from '../../../lib/sweeper/sweeper.js'
import { CALL_TIMEOUT } from '../../support/delivery/event-bridge.js'
import type { Table } from '../aws/table.js'
import { seeded } from '../random.js'
import { type SimulationSettings, TIMES } from '../settings.js'
import { Environment, type Services } from './environment.js'
import type { Role, Worker, Workers } from './workers.js'

export interface PoolOptions<Input, Output> {
  readonly role: Role
  /** Milliseconds. */
  readonly timeout: number
  readonly start: (environment: Environment) => Handler<Input, Output>
  /** Called when an invocation throws. */
  readonly onError: (worker: Worker, error: unknown) => void
  /** Called with each new invocation and its environment. */
  readonly onStart: (worker: Worker, environment: Environment) => void
}

/** A Lambda function's execution environments. Each runs one invocation at a time. */
export class Pool<Input, Output> {
  readonly #options: PoolOptions<Input, Output>
  readonly #workers: Workers
  readonly #services: Services
  #idle: Handler<Input, Output>[] = []

  constructor(options: PoolOptions<Input, Output>, workers: Workers, services: Services) {
    this.#options = options
    this.#workers = workers
    this.#services = services
  }

  /** @param onEnd receives the response, or nothing if the invocation failed */
  invoke(
    input: Input,
    {
      isCold,
      onEnd,
    }: { readonly isCold: boolean; readonly onEnd: (response?: { readonly value: Output }) => void },
  ): Worker {
    const { role, timeout, onError, onStart } = this.#options
    const { now } = this.#services
    const worker = this.#workers.create(role, timeout)
    const handler = (isCold ? undefined : this.#idle.pop()) ?? this.#start(worker)
    const { environment } = handler
    this.#workers.start(worker, environment, () => onEnd())
    onStart(worker, environment)
    const finish = (response?: { readonly value: Output }): void => {
      if (worker.state !== 'running') return
      if (this.#workers.finish(worker)) onEnd(response)
      if (!environment.isRetired) this.#idle.push(handler)
    }
    handler.handle(input, { getRemainingTimeInMillis: () => worker.deadline - now() }).then(
      (value) => finish({ value }),
      (error: unknown) => {
        onError(worker, error)
        finish()
      },
    )
    return worker
  }

  #start(worker: Worker): Handler<Input, Output> {
    return this.#options.start(new Environment(worker, this.#services))
  }
}

export interface Context {
  readonly getRemainingTimeInMillis: () => number
}

/** A function's real code, loaded in one environment. */
export interface Handler<Input, Output> {
  readonly environment: Environment
  readonly handle: (input: Input, context: Context) => Promise<Output>
}

const KEYS = { partitionKey: 'pk', sortKey: 'sk' }

export function relayHandler(
  environment: Environment,
  table: Table,
  { strictOrder, hasVerifier }: SimulationSettings,
): Handler<DynamoDBStreamEvent, DynamoDBBatchResponse> {
  const relay = new Relay({
    ...commonOptions(environment, table),
    isArchived: environment.archive !== undefined,
    hasVerifier,
    sender: new Sender({ ...deliveryOptions(environment), strictOrder }),
    keys: KEYS,
    region: 'eu-west-1',
  })
  return { environment, handle: (event, context) => relay.handle(event, context) }
}

export function sweeperHandler(
  environment: Environment,
  table: Table,
  { strictOrder, maxPublishRate }: SimulationSettings,
): Handler<undefined, void> {
  const { grace, relayTimeout, lease, giveUpAfter, minAttempts } = TIMES
  const sweeper = new Sweeper({
    ...commonOptions(environment, table),
    index: table.index(environment.gate),
    sender: new Sender({ ...deliveryOptions(environment), strictOrder, followers: 'overtake' }),
    destination: environment.destination,
    mapping: environment.mapping,
    archive: environment.archive,
    region: 'eu-west-1',
    grace,
    relayTimeout,
    lease,
    giveUpAfter,
    minAttempts,
    maxPublishRate,
  })
  return { environment, handle: (_, context) => sweeper.sweep(context) }
}

export function redriveHandler(environment: Environment, table: Table): Handler<SQSEvent, SQSBatchResponse> {
  const redrive = new Redrive({ ...commonOptions(environment, table), keys: KEYS })
  return { environment, handle: (event, context) => redrive.handle(event, context) }
}

function commonOptions(environment: Environment, table: Table) {
  const { clock, gate, telemetry, deadLetterQueue } = environment
  return {
    store: table.store(gate),
    deadLetterQueue,
    telemetry,
    clock,
    random: seeded.next,
    tableName: table.tableName,
    retentionSeconds: TIMES.retentionSeconds,
    backoff: TIMES.backoff,
  }
}

function deliveryOptions({ destination, clock }: Environment) {
  return { destination, clock, random: seeded.next, callTimeout: CALL_TIMEOUT }
}
