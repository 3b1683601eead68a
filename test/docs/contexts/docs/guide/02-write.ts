export { orderPaid } from '../../../guide-shop-events.js'
export { body, orderPlaced, userId } from '../order-writer.js'

export declare const requestKey: string
export declare const id: string
export interface Order {
  readonly version: number
  readonly paid?: boolean
}
