export { orderPaid } from '../cookbook.js'
export { orderPlaced } from '../order-writer.js'
