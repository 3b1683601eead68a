import { defineConsumer, defineEvent } from 'serverless-outbox'
import { type RecordedConsumer, recordConsumer } from 'serverless-outbox/testing'
import { expect, it, vi } from 'vitest'
import * as z from 'zod'
import { codeBlocks } from '../support/docs/pages.js'

const orderPlaced = defineEvent('OrderPlaced', { version: 1, aggregateType: 'Order', schema: z.object({}) })
const fulfilment = defineConsumer('Fulfilment', { events: [orderPlaced], effects: 'outside' })

it('the workflow sample retries a lost response under the same name, and accepts that the execution exists', async () => {
  const startExecution = vi
    .fn()
    .mockRejectedValueOnce(new Error('Timed out'))
    .mockRejectedValueOnce({ name: 'ExecutionAlreadyExists' })
  const sample = codeBlocks('docs/sources.md').find(({ code }) => code.includes('startExecution'))
  const body = String(sample?.code).replace('export const startFulfilment =', 'return')
  const given = { createConsumer: recordConsumer, fulfilment, sfn: { startExecution }, stateMachineArn: '' }
  const consumer: RecordedConsumer = new Function(...Object.keys(given), body)(...Object.values(given))

  const event = orderPlaced.create({ aggregateId: '1', data: {} })
  await expect(consumer.deliver(event)).rejects.toThrow('Timed out')
  await consumer.deliver(event, event)
  expect(startExecution.mock.calls).toMatchObject([[{ name: event.eventId }], [{ name: event.eventId }]])
})
