import pMap from 'p-map'
import type { LocalCloud } from 'serverless-outbox/local'
import type { WriteOrder, WriteRequest, WriteResponse, Written } from './protocol.js'
import { FUNCTIONS } from './stack.js'

const CONCURRENT_ACCOUNTS = 8

/** Every so many requests, a client sends its request twice at once. */
const IMPATIENT_EVERY = 5
/** Every so many requests, a client acts as if the response was lost, and sends its request again. */
const LOST_RESPONSE_EVERY = 4

/** The writer's third call is the commit. Before that, it looks for the key's record and reads the account. */
const COMMIT = 3

/** The writer's clients. They give each request an idempotency key, and repeat it until they get a response. */
export class Writers {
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
  async write(orders: readonly WriteOrder[]): Promise<Written[]> {
    const written = await pMap(byAccount(orders), (ofAccount) => this.#writeInTurn(ofAccount), {
      concurrency: CONCURRENT_ACCOUNTS,
    })
    return written.flat()
  }

  async #writeInTurn(orders: readonly WriteOrder[]): Promise<Written[]> {
    const written: Written[] = []
    for (const order of orders) {
      const number = this.answers.size + 1
      const request = { ...order, key: `request-${number}` }
      // A broken row is written by hand, without a key.
      const isEvery = (nth: number): boolean => order.role !== 'broken' && number % nth === 0
      this.answers.set(request.key, [])
      const [{ broken }] = await Promise.all([
        this.#send(request),
        isEvery(IMPATIENT_EVERY) && this.#send(request),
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

/** Groups the transactions by account, because concurrent ones on the same account would conflict. */
function byAccount(orders: readonly WriteOrder[]): WriteOrder[][] {
  const groups = new Map<string, WriteOrder[]>()
  for (const order of orders) {
    const group = groups.get(order.aggregateId)
    if (group === undefined) groups.set(order.aggregateId, [order])
    else group.push(order)
  }
  return [...groups.values()]
}
