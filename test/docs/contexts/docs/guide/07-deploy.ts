import { defineConsumer } from 'serverless-outbox'
import { orderPlaced } from '../order-writer.js'

export { ordersFunction, shipments, shippingFunction } from '../../README.js'

export const shipping = defineConsumer('Shipping', { events: [orderPlaced], effects: 'transaction' })
export declare const verifierRoleName: string
