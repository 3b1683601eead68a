import type { OutboxEvent, UnitOfWork } from 'serverless-outbox'
import type { Order } from './order.js'

/** The storage interface that the domain needs. It uses no database or AWS types. */
export interface Orders {
  /** @throws OrderNotFound */
  readonly get: (orderId: string) => Promise<Order>
  /** Saves a new order, or one from `get` that nobody has changed since. @throws OrderChanged when the work is done */
  readonly save: (order: Order) => void
  readonly publish: (event: OutboxEvent) => void
}

/** Runs one command. Its saves and events commit together, or not at all. */
export type OrdersUnitOfWork = UnitOfWork<Orders>

export class OrderNotFound extends Error {
  override readonly name: string = 'OrderNotFound'
}

/** Somebody else changed the order in the meantime. */
export class OrderChanged extends Error {
  override readonly name: string = 'OrderChanged'
}
