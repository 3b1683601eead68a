// Each consumer has its own wrapper around the function that `createConsumer` returns, and a handler that fails once.

import { App } from 'aws-cdk-lib'
import { defineConsumer } from 'serverless-outbox'
import { LocalCloud } from 'serverless-outbox/local'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { SEED } from '../../local/test/support/seed.js'
import { addGuideStack, pageFunction } from '../patterns/guide-stack.js'
import { anythingGoes } from '../support/events.js'

const LOSING = {
  ReturnsNothing: 'await consume(event, context)',
  ReturnsItsOwnResult: 'return { statusCode: 200, body: await consume(event, context) }',
  EmptiesTheList: 'return { ...(await consume(event, context)), batchItemFailures: [] }',
}
const CORRECT = {
  ReturnsTheResult: 'return consume(event, context)',
  CopiesTheResult: 'return { ...structuredClone(await consume(event, context)), took: 1 }',
  ThrowsInstead: `if ((await consume(event, context)).batchItemFailures.length > 0) throw new Error('Failed')`,
}
const WRAPPERS = { ...LOSING, ...CORRECT }

const CODE = `
import { createConsumer, defineConsumer, deliveryOf, Outbox } from 'serverless-outbox'
import { anythingGoes } from '../support/events.js'
const { CONSUMER } = process.env
const consume = CONSUMER && createConsumer(defineConsumer(CONSUMER, { events: [anythingGoes], effects: 'repeatable' }), {
  AnythingGoes(event) {
    if (deliveryOf(event).attempt === 1) throw new Error('Down')
    console.log('had its effect')
  },
})
export async function handler(event, context) {
  switch (CONSUMER) {
    ${Object.entries(WRAPPERS)
      .map(([name, body]) => `case '${name}': ${body}; break`)
      .join('\n')}
    default: await Outbox.fromEnvironment().transact((tx) => tx.publish(anythingGoes.create({ aggregateId: 'a', data: null })))
  }
}`

let cloud: LocalCloud
const warnings: { message: string; code?: string }[] = []

beforeAll(async () => {
  vi.spyOn(process, 'emitWarning').mockImplementation((message, options) => {
    if (options?.type === 'OutboxWarning') warnings.push({ message: String(message), code: options.code })
  })
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const { stack, outbox } = addGuideStack(app)
  outbox.grantWrite(pageFunction(stack, 'Writer', CODE))
  for (const name of Object.keys(WRAPPERS))
    outbox.addConsumer(defineConsumer(name, { events: [anythingGoes], effects: 'repeatable' }), {
      handler: pageFunction(stack, `${name}Function`, CODE).addEnvironment('CONSUMER', name),
    })
  cloud = await LocalCloud.start({ assembly: app.synth().directory, seed: SEED })
  await cloud.invoke('Shop/Writer', {})
  await cloud.clock.skip('10m')
})
afterAll(() => cloud?.stop())

const outcomeOf = (name: string) => ({
  hadEffect: cloud.logLines(`Shop/${name}Function`).join().includes('had its effect'),
  codes: warnings.filter(({ message }) => message.startsWith(`Function ${name}`)).map(({ code }) => code),
})

it.each(Object.keys(LOSING))('the wrapper %s loses the event, and gets a warning', (name) => {
  expect(outcomeOf(name)).toEqual({ hadEffect: false, codes: ['OUTBOX_DROPPED_FAILURES'] })
})

it.each(Object.keys(CORRECT))('the wrapper %s loses nothing, and gets no warning', (name) => {
  expect(outcomeOf(name)).toEqual({ hadEffect: true, codes: [] })
})
