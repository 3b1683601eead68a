// A model of Lambda's event source mapping. It collects messages until a batch is full or the batching window has ended,
// and then starts an invocation if one is free. An invocation that reaches its timeout gives all its messages back.

import { AsyncLocalStorage } from 'node:async_hooks'
import type { QueueRecord } from '../../../lib/consumer/message/queue-record.js'
import type { createConsumer } from '../../../lib/index.js'
import type { ModelledQueue } from '../../support/simulation/modelled-queue.js'
import { sleep } from './time.js'

/** Times are seconds. */
interface MappingSettings {
  readonly batchSize: number
  readonly batchingWindow: number
  readonly invocations: number
  readonly timeout: number
}

type Handler = ReturnType<typeof createConsumer>

const BETWEEN_INVOCATIONS_MS = 20

const invocation = new AsyncLocalStorage<{ hasTimedOut: boolean }>()

/** Whether Lambda has already ended the invocation that the calling code belongs to. */
export const hasTimedOut = (): boolean => invocation.getStore()?.hasTimedOut === true

export class ModelledMapping {
  /** What the handler has thrown. It should report each failure in its response instead. */
  readonly thrown: unknown[] = []
  readonly #queue: ModelledQueue
  readonly #handler: Handler
  readonly #settings: MappingSettings
  readonly #beforePoll: () => void
  #running = 0
  #collected: QueueRecord[] = []
  #windowEnd: number | undefined

  constructor(queue: ModelledQueue, handler: Handler, settings: MappingSettings, beforePoll: () => void) {
    this.#queue = queue
    this.#handler = handler
    this.#settings = settings
    this.#beforePoll = beforePoll
  }

  poll(): void {
    const { batchSize, batchingWindow, invocations } = this.#settings
    this.#beforePoll()
    while (this.#running < invocations) {
      this.#collected.push(...this.#queue.receiveNow(batchSize - this.#collected.length))
      if (this.#collected.length === 0) return
      this.#windowEnd ??= Date.now() + batchingWindow * 1000
      if (this.#collected.length < batchSize && Date.now() < this.#windowEnd) return
      this.#windowEnd = undefined
      void this.#invoke(this.#collected.splice(0))
    }
  }

  async #invoke(Records: QueueRecord[]): Promise<void> {
    this.#running += 1
    const response = await this.#runUntilTimeout(Records).catch((error) => void this.thrown.push(error))
    if (response !== undefined) {
      const failed = new Set(response.batchItemFailures.map(({ itemIdentifier }) => itemIdentifier))
      this.#queue.delete(Records.map(({ messageId }) => messageId).filter((id) => !failed.has(id)))
    }
    await sleep(BETWEEN_INVOCATIONS_MS)
    this.#running -= 1
    this.poll()
  }

  #runUntilTimeout(Records: QueueRecord[]): Promise<Awaited<ReturnType<Handler>> | undefined> {
    const end = Date.now() + this.#settings.timeout * 1000
    const context = { getRemainingTimeInMillis: () => end - Date.now() }
    const state = { hasTimedOut: false }
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        state.hasTimedOut = true
        resolve(undefined)
      }, end - Date.now())
      invocation
        .run(state, this.#handler, { Records }, context)
        .then(resolve, reject)
        .finally(() => clearTimeout(timer))
    })
  }
}
