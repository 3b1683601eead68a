import { randomUUID } from 'node:crypto'
import { expect, it } from 'vitest'
import * as z from 'zod'
import { createConsumer, defineConsumer, defineEvent } from '../../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../../lib/testing/index.js'
import { capturedOutput } from '../../support/output.js'

const output = capturedOutput()

const BIG = '912345678965432177'
const OPTIONS = { version: 1, aggregateType: 'Account', aggregateIdPath: 'id', schema: z.looseObject({}) }
const paid = defineEvent('Paid', OPTIONS)
const refunded = defineEvent('Refunded', OPTIONS)
const bare = defineEvent('Bare', { ...OPTIONS, shape: 'bare' })
const books = defineConsumer('Books', { events: [paid, refunded, bare], effects: 'repeatable' })

/** `fields` is JSON text, because JavaScript cannot hold the number that the sender wrote. */
function plainEvent(fields: string, type = 'Paid'): string {
  const envelope = `"id":"${randomUUID()}","detail-type":"${type}","source":"bank","time":"2040-01-01T00:00:00Z"`
  return `{${envelope},"detail":{"id":"a",${fields}}}`
}

function setUp() {
  const received: unknown[] = []
  const note = ({ data }: { readonly data: unknown }): void => void received.push(data)
  const handler = createConsumer(books, { Paid: note, Refunded: note, Bare: note })
  async function deliver(body: string): Promise<void> {
    const Records = sqsEvent([{}]).Records.map((record) => ({ ...record, body }))
    expect(await handler({ Records })).toEqual({ batchItemFailures: [] })
  }
  return { received, handler, deliver }
}

function warnings(): { readonly eventType: string; readonly field: string | undefined }[] {
  return output()
    .split('\n')
    .filter((line) => line.includes('safe range'))
    .map((line) => JSON.parse(line))
    .map(({ eventType, message }) => ({ eventType, field: /`(data.*?)`/.exec(message)?.[1] }))
}

it("warns of a plain event's unsafe integer without its value, and leaves the data as it is", async () => {
  const { deliver, received } = setUp()
  await deliver(plainEvent(`"transferId":${BIG}`))
  expect(warnings()).toEqual([{ eventType: 'Paid', field: 'data.transferId' }])
  expect(output()).not.toContain(BIG.slice(0, 10))
  expect(received).toEqual([{ id: 'a', transferId: Number(BIG) }])
})

it('warns once for each event type, even if its first event has no such integer', async () => {
  const { deliver } = setUp()
  await deliver(plainEvent('"n":1'))
  for (const type of ['Paid', 'Paid', 'Refunded']) await deliver(plainEvent(`"n":${BIG}`, type))
  expect(warnings().map(({ eventType }) => eventType)).toEqual(['Paid', 'Refunded'])
})

it('warns of an event that EventBridge has sent without a queue', async () => {
  await setUp().handler(JSON.parse(plainEvent(`"n":${BIG}`)))
  expect(warnings()).toHaveLength(1)
})

it.each([
  ['a negative integer', `"n":-${BIG}`, 'data.n'],
  ['the first unsafe integer', '"line2":9007199254740992', 'data.line2'],
  ['the field of a list', `"lines":[null,{"item_id":${BIG}}]`, 'data.lines'],
  ["the field of a record, without a user's name", `"balances":{"ada":${BIG}}`, 'data.balances'],
  ['the field of deep data', `${'"a":{'.repeat(300)}"n":${BIG}${'}'.repeat(300)}`, 'data.a'],
  ['no key that is an address', `"ada@example.com":${BIG}`, 'data.*'],
  ['no key that is long', `"${'x'.repeat(10_000)}":${BIG}`, 'data.*'],
])('names %s', async (_, fields, field) => {
  await setUp().deliver(plainEvent(fields))
  expect(warnings()).toEqual([{ eventType: 'Paid', field }])
})

it('does not warn of a safe integer, a fraction or a string', async () => {
  await setUp().deliver(plainEvent(`"a":9007199254740991,"b":-9007199254740991,"c":0.1,"d":"${BIG}"`))
  expect(warnings()).toEqual([])
})

it("does not warn of an outbox's own events, whose numbers come from JavaScript", async () => {
  const { deliver, received } = setUp()
  await deliver(
    JSON.stringify(eventBridgeEvent(paid.create({ aggregateId: 'a', data: { id: 'a', n: 1e18 } }))),
  )
  await deliver(plainEvent('"n":1e18', 'Bare'))
  expect([received.length, warnings()]).toEqual([2, []])
})
