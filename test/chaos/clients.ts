import pMap from 'p-map'
import type { LocalCloud } from 'serverless-outbox/local'
import type { BrokenRow, PlannedWrite, WriteRequest, WriteResponse } from './protocol.js'
import { FUNCTIONS } from './stack.js'

const CONCURRENT_ACCOUNTS = 8

/** Every nth request is sent twice at the same time. */
const CONCURRENT_REPEAT_EVERY = 5
/** Every nth request is sent again after its response, as if that response had been lost. */
const LOST_RESPONSE_EVERY = 4

/** The writer's third call is the commit. Before that, it looks for the key's record and reads the account. */
const COMMIT = 3

/** The writer's clients. They give each request an idempotency key, and repeat it until they get a response. */
export class WriterClients {
  /** For each key, the event IDs in each response. */
  readonly answers: Map<string, (readonly string[])[]> = new Map()
  readonly #cloud: LocalCloud
  #crashes = 0
  #sent = 0

  constructor(cloud: LocalCloud) {
    this.#cloud = cloud
    const writer = cloud.logicalId(FUNCTIONS.writer)
    cloud.listen({
      onFault: ({ kind, caller }) => {
        if (kind === 'crash' && caller.name === writer) this.#crashes += 1
      },
    })
  }

  /** How many requests were repeats. */
  get repeats(): number {
    return this.#sent - this.answers.size
  }

  /** Crashes one invocation just before or after its commit. Returns a function that cancels the crash. */
  crash(when: 'before' | 'after'): () => void {
    return this.#cloud.faults.crash(FUNCTIONS.writer, { call: COMMIT, when })
  }

  /**
   * Writes the transactions, and returns the broken rows among them.
   * @throws Error when a write fails for any reason other than an injected crash
   */
  async write(writes: readonly PlannedWrite[]): Promise<BrokenRow[]> {
    // Concurrent transactions on the same account would conflict.
    const byAccount = Map.groupBy(writes, ({ aggregateId }) => aggregateId)
    const written = await pMap(byAccount.values(), (ofAccount) => this.#writeInSequence(ofAccount), {
      concurrency: CONCURRENT_ACCOUNTS,
    })
    return written.flat()
  }

  async #writeInSequence(writes: readonly PlannedWrite[]): Promise<BrokenRow[]> {
    const written: BrokenRow[] = []
    for (const write of writes) {
      const number = this.answers.size + 1
      const request = { ...write, key: `request-${number}` }
      // A broken row is written by hand, without a key.
      const isEvery = (nth: number): boolean => write.role !== 'broken' && number % nth === 0
      this.answers.set(request.key, [])
      const [{ broken }] = await Promise.all([
        this.#send(request),
        isEvery(CONCURRENT_REPEAT_EVERY) && this.#send(request),
      ])
      if (isEvery(LOST_RESPONSE_EVERY)) await this.#send(request)
      if (broken !== undefined) written.push(broken)
    }
    return written
  }

  async #send(request: WriteRequest): Promise<WriteResponse> {
    for (;;) {
      this.#sent += 1
      const result = await this.#cloud.invoke(FUNCTIONS.writer, request)
      if (result.kind === 'success') {
        const response = result.payload as WriteResponse
        this.answers.get(request.key)?.push(response.eventIds)
        return response
      }
      if (this.#crashes === 0)
        throw new Error(`The writer failed: ${result.errorType}: ${result.errorMessage}`)
      this.#crashes -= 1
    }
  }
}
