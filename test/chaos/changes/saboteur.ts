import {
  LambdaClient,
  PutFunctionConcurrencyCommand,
  UpdateEventSourceMappingCommand,
} from '@aws-sdk/client-lambda'
import type { Message } from '@aws-sdk/client-sqs'
import { type Interceptor, jsonResponse, type LocalCloud } from 'serverless-outbox/local'
import { responseBody } from '../../../local/cloud/gateway/gateway-message.js'
import { DAY } from '../../../local/cloud/time/clock.js'
import { setConnected } from '../connection.js'
import { answerHandler, pathsOf, type Shape } from '../consumers.js'
import { readKeepers } from '../keepers.js'
import { type Answer, byConsumer, CONSUMERS, type ConsumerName } from '../protocol.js'
import { runOutbox } from '../run-outbox.js'
import type { SwitchOff } from './plan.js'

/** Older than the age at which the keeper moves a dead letter. */
const LETTER_AGE = 8 * DAY

interface Trouble {
  /** The next event that the handler gets becomes a dead letter. */
  rejectsNext: boolean
  /** Each new event begins to fail. */
  isDown: boolean
  readonly failing: Set<string>
}

/** Does the harm that a round plans, except for deploying. */
export class Saboteur {
  readonly #cloud: LocalCloud
  readonly #troubles = byConsumer((): Trouble => ({ rejectsNext: false, isDown: false, failing: new Set() }))

  constructor(cloud: LocalCloud) {
    this.#cloud = cloud
    for (const name of CONSUMERS)
      cloud.intercept(answerHandler(cloud.logicalId(pathsOf(name).handler), (id) => this.#answer(name, id)))
  }

  rejectNext(consumer: ConsumerName): void {
    this.#troubles[consumer].rejectsNext = true
  }

  /** The events that arrive during the work fail until `repair` is called. Later ones succeed. */
  async buildBacklog(consumers: readonly ConsumerName[], work: () => Promise<void>): Promise<void> {
    for (const name of consumers) this.#troubles[name].isDown = true
    await work()
    for (const name of consumers) this.#troubles[name].isDown = false
  }

  repair(consumer: ConsumerName): void {
    this.#troubles[consumer] = { rejectsNext: false, isDown: false, failing: new Set() }
  }

  /** Has the keepers move the dead letters to the buckets. They are shown older letters, because a week would take too long. */
  async keepLetters(): Promise<void> {
    for (const { path, event } of await readKeepers(this.#cloud)) {
      const stop = this.#cloud.intercept(backdateFor(this.#cloud.logicalId(path)))
      await this.#cloud.invoke(path, event).finally(stop)
    }
  }

  async switchOff(
    consumer: ConsumerName,
    { id = consumer, consumerName = consumer }: Shape,
    { name }: SwitchOff,
  ): Promise<void> {
    const { handler, mapping } = pathsOf(consumer, id)
    const [FunctionName, UUID] = [this.#cloud.physicalId(handler), this.#cloud.physicalId(mapping)]
    const lambda = new LambdaClient(this.#cloud.clientConfig)
    const ways: Record<SwitchOff['name'], () => unknown> = {
      'mapping disabled': () => lambda.send(new UpdateEventSourceMappingCommand({ UUID, Enabled: false })),
      'concurrency 0': () =>
        lambda.send(new PutFunctionConcurrencyCommand({ FunctionName, ReservedConcurrentExecutions: 0 })),
      paused: () => this.#pause(`pause --consumer ${consumerName} --yes`),
      'dependency down': () => Object.assign(this.#troubles[consumer], { isDown: true }),
      disconnected: () => setConnected(this.#cloud, id, false),
    }
    try {
      await ways[name]()
    } finally {
      lambda.destroy()
    }
  }

  pauseDelivery(): Promise<void> {
    return this.#pause('pause --yes')
  }

  async #pause(command: string): Promise<void> {
    const { code, lines } = await runOutbox(this.#cloud, command)
    if (code !== 0) throw new Error(`\`outbox ${command}\` failed: ${lines.join(' ')}`)
  }

  #answer(consumer: ConsumerName, eventId: string): Answer {
    const trouble = this.#troubles[consumer]
    if (trouble.rejectsNext) {
      trouble.rejectsNext = false
      return 'reject'
    }
    if (trouble.isDown) trouble.failing.add(eventId)
    return trouble.failing.has(eventId) ? 'fail' : 'ok'
  }
}

function backdateFor(keeper: string): Interceptor {
  return async ({ caller, operation }, next) => {
    const response = await next()
    if (caller.name !== keeper || operation !== 'ReceiveMessage' || response.statusCode >= 400)
      return response
    const Messages = ((responseBody(response)['Messages'] ?? []) as Message[]).map((message) => {
      const SentTimestamp = String(Number(message.Attributes?.SentTimestamp) - LETTER_AGE)
      return { ...message, Attributes: { ...message.Attributes, SentTimestamp } }
    })
    return jsonResponse({ Messages })
  }
}
