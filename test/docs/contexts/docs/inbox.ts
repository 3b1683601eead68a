export { orderPaid, outbox, shippingFunction, shippingTable } from './consumers.js'
