import { randomUUID } from 'node:crypto'
import type { Ledger, LocalCloud } from 'serverless-outbox/local'
import { RequestFailures } from './request-failures.js'

interface OrderResponse {
  readonly order: { readonly orderId: string }
  readonly eventId: string
}

/** On a busy machine, the service's calls can time out. */
const MAX_TRIES = 5

/** An HTTP client of the order service. It records each confirmed event in the ledger. */
export class OrdersClient {
  readonly #url: string
  readonly #ledger: Ledger
  readonly #failures = new RequestFailures()

  constructor(cloud: LocalCloud, url: string, ledger: Ledger) {
    cloud.listen({ onInvocation: this.#failures.onInvocation })
    this.#url = url
    this.#ledger = ledger
  }

  /** Places an order, and returns its ID. Calls with the same idempotency key send the same request. */
  async place(key: string = randomUUID()): Promise<string> {
    const body = {
      customerId: `customer-${key}`,
      currency: 'EUR',
      lines: [{ sku: 'teapot', quantity: 1, priceCents: 2490 }],
    }
    const { order } = await this.#post('orders', body, key)
    return order.orderId
  }

  async pay(orderId: string): Promise<void> {
    await this.#post(`orders/${orderId}/pay`, { paymentId: randomUUID() }, randomUUID())
  }

  /** If the service reports an error of its own, it repeats the request with the same key, as a client should. */
  async #post(path: string, body: object, key: string, tries: number = 1): Promise<OrderResponse> {
    const response = await fetch(new URL(path, this.#url), {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'idempotency-key': key },
      body: JSON.stringify(body),
    })
    if (response.status === 500 && tries < MAX_TRIES) {
      await response.body?.cancel()
      return this.#post(path, body, key, tries + 1)
    }
    if (!response.ok) {
      const failure = `POST /${path} was answered with ${response.status}: ${await response.text()}`
      const cause = this.#failures.causeOf(key)
      throw new Error(cause === undefined ? failure : `${failure}\n${cause}`)
    }
    const result = (await response.json()) as OrderResponse
    this.#ledger.acknowledge(result.eventId)
    return result
  }
}
