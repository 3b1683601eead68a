export { defineConsumer, defineEvent } from 'serverless-outbox'
export { z } from 'zod'
export { orderPlaced } from '../order-writer.js'
