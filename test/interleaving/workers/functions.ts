import { Environment, type Surroundings } from './environment.js'
import type { Staff } from './workers.js'
import type { Role, Worker } from './workers.js'
import type { DynamoDBBatchResponse, DynamoDBStreamEvent, SQSBatchResponse, SQSEvent } from 'aws-lambda'
import { Redrive } from '../../../lib/dead-letter/redrive.js'
import { Delivery } from '../../../lib/delivery/delivery.js'
import { Relay } from '../../../lib/relay/relay.js'
import { Sweeper } from '../../../lib/sweeper/sweeper.js'
import { CALL_TIMEOUT } from '../../support/delivery/event-bridge.js'
import { chance } from '../random.js'
import { TIMES, type WorldSettings } from '../settings.js'
import type { Table } from '../aws/table.js'

export interface PoolOptions<Input, Answer> {
  readonly role: Role
  /** Milliseconds. */
  readonly timeout: number
  readonly start: (environment: Environment) => Process<Input, Answer>
  /** An invocation that threw. */
  readonly threw: (worker: Worker, error: unknown) => void
  /** Each worker and where it runs. */
  readonly runs: (worker: Worker, environment: Environment) => void
}

/** A function's execution environments: one invocation at a time in each. */
export class Pool<Input, Answer> {
  readonly #options: PoolOptions<Input, Answer>
  readonly #staff: Staff
  readonly #surroundings: Surroundings
  #idle: Process<Input, Answer>[] = []

  constructor(options: PoolOptions<Input, Answer>, staff: Staff, surroundings: Surroundings) {
    this.#options = options
    this.#staff = staff
    this.#surroundings = surroundings
  }

  /** @param over what the platform makes of the answer; without one the invocation failed */
  invoke(
    input: Input,
    {
      isCold,
      over,
    }: { readonly isCold: boolean; readonly over: (answer?: { readonly value: Answer }) => void },
  ): Worker {
    const { role, timeout, threw, runs } = this.#options
    const { now } = this.#surroundings
    const worker = this.#staff.hire(role, timeout)
    const process = (isCold ? undefined : this.#idle.pop()) ?? this.#start(worker)
    const { environment } = process
    this.#staff.begin(worker, environment, () => over())
    runs(worker, environment)
    const finish = (answer?: { readonly value: Answer }): void => {
      if (worker.state !== 'running') return
      if (this.#staff.end(worker)) over(answer)
      if (!environment.isRetired) this.#idle.push(process)
    }
    process.handle(input, { getRemainingTimeInMillis: () => worker.deadline - now() }).then(
      (value) => finish({ value }),
      (error: unknown) => {
        threw(worker, error)
        finish()
      },
    )
    return worker
  }

  #start(worker: Worker): Process<Input, Answer> {
    return this.#options.start(new Environment(worker, this.#surroundings))
  }
}


export interface Context {
  readonly getRemainingTimeInMillis: () => number
}

/** A function's code in its environment. */
export interface Process<Input, Answer> {
  readonly environment: Environment
  readonly handle: (input: Input, context: Context) => Promise<Answer>
}

const KEYS = { partitionKey: 'pk', sortKey: 'sk' }

export function relayProcess(
  environment: Environment,
  table: Table,
  { strictOrder }: WorldSettings,
): Process<DynamoDBStreamEvent, DynamoDBBatchResponse> {
  const relay = new Relay({
    ...common(environment, table),
    isArchived: environment.archive !== undefined,
    delivery: new Delivery({ ...sending(environment), strictOrder }),
    keys: KEYS,
    region: 'eu-west-1',
  })
  return { environment, handle: (event, context) => relay.handle(event, context) }
}

export function sweeperProcess(
  environment: Environment,
  table: Table,
  { strictOrder, maxPublishRate }: WorldSettings,
): Process<undefined, void> {
  const { grace, relayTimeout, lease, giveUpAfter, minAttempts } = TIMES
  const sweeper = new Sweeper({
    ...common(environment, table),
    index: table.index(environment.line),
    delivery: new Delivery({ ...sending(environment), strictOrder, followers: 'overtake' }),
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

export function redriveProcess(environment: Environment, table: Table): Process<SQSEvent, SQSBatchResponse> {
  const redrive = new Redrive({ ...common(environment, table), keys: KEYS })
  return { environment, handle: (event, context) => redrive.handle(event, context) }
}

function common(environment: Environment, table: Table) {
  const { clock, line, telemetry, deadLetterQueue } = environment
  return {
    store: table.store(line),
    deadLetterQueue,
    telemetry,
    clock,
    random: chance.next,
    tableName: table.tableName,
    retentionSeconds: TIMES.retentionSeconds,
    backoff: TIMES.backoff,
  }
}

function sending({ destination, clock }: Environment) {
  return { destination, clock, random: chance.next, callTimeout: CALL_TIMEOUT }
}
