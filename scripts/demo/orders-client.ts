import { randomUUID } from 'node:crypto'
import type { Ledger } from 'serverless-outbox/local'

interface OrderResponse {
  readonly order: { readonly orderId: string }
  readonly eventId: string
}

/** An HTTP client of the order service. It records each confirmed event in the ledger. */
export class OrdersClient {
  readonly #url: string
  readonly #ledger: Ledger

  constructor(url: string, ledger: Ledger) {
    this.#url = url
    this.#ledger = ledger
  }

  /** Places an order, and returns its ID. Calls with the same idempotency key send the same request. */
  async place(key?: string): Promise<string> {
    const body = {
      customerId: `customer-${key ?? randomUUID()}`,
      currency: 'EUR',
      lines: [{ sku: 'teapot', quantity: 1, priceCents: 2490 }],
    }
    const { order } = await this.#post('orders', body, key)
    return order.orderId
  }

  async pay(orderId: string): Promise<void> {
    await this.#post(`orders/${orderId}/pay`, { paymentId: randomUUID() })
  }

  async #post(path: string, body: object, key?: string): Promise<OrderResponse> {
    const response = await fetch(new URL(path, this.#url), {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...(key && { 'idempotency-key': key }) },
      body: JSON.stringify(body),
    })
    if (!response.ok)
      throw new Error(`POST /${path} was answered with ${response.status}: ${await response.text()}`)
    const result = (await response.json()) as OrderResponse
    this.#ledger.acknowledge(result.eventId)
    return result
  }
}
