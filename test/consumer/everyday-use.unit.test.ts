import { afterEach, describe, expect, it, vi } from 'vitest'
import { createConsumer, on } from '../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'
import { capturedOutput } from '../support/output.js'
import { thrownBy } from '../support/thrown-by.js'

const output = capturedOutput()
afterEach(() => vi.unstubAllEnvs())

const batch = () => sqsEvent([eventBridgeEvent(payment('o-1'))])

describe('a consumer handles the event', () => {
  const parsed = { Records: batch().Records.map((record) => ({ ...record, body: JSON.parse(record.body) })) }

  it.each([
    ['without a name, when it has no inbox', undefined, batch(), undefined],
    ['when a middleware has parsed the body', 'c', parsed, undefined],
    ['with `{}` as the context', 'c', batch(), {}],
  ])('%s', async (_, name, event, context) => {
    const handle = vi.fn()
    const handler = createConsumer({ name, events: [on(orderPaid, () => handle())] })
    expect(await handler(event, context as never)).toEqual({ batchItemFailures: [] })
    expect(handle).toHaveBeenCalledOnce()
  })
})

it.each([
  ['handler', () => on(orderPaid, undefined as never)],
  ['definition', () => on('OrderPaid' as never, () => undefined)],
])('`on` refuses an invalid %s', (path, use) => {
  expect(thrownBy(use)).toMatchObject({ code: 'INVALID_CONFIGURATION', details: { path } })
})

describe('with `inbox: true` in the construct', () => {
  const deployed = (inbox: unknown) => {
    vi.stubEnv('OUTBOX_CONSUMER_NAME', 'c')
    vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', 'inbox')
    vi.stubEnv('OUTBOX_INBOX_TTL_SECONDS', '3024000')
    return createConsumer({ events: [on(orderPaid, () => undefined)], inbox: inbox as never })
  }

  it.each(['transaction', 'outside'])('the handler may choose %s effects', (effects) => {
    expect(() => deployed({ effects })).not.toThrow()
  })

  it('a handler without an inbox is an error, because it would skip no duplicates', () => {
    expect(thrownBy(() => deployed(undefined)).details.path).toBe('inbox')
  })
})

describe('the log of a handler that throws', () => {
  it.each<[string, () => Error]>([
    ['a message', () => new TypeError('SECRET')],
    ['a message that looks like frames', () => new TypeError('a\n    at SECRET (file.js:1:2)')],
    [
      'a message that was changed later',
      () => {
        const error = new TypeError('a\n    at SECRET')
        return Object.assign(error, { stack: error.stack, message: 'changed' })
      },
    ],
  ])('shows where, names `onError`, and leaves out %s', async (_, makeError) => {
    function chargeCard(): never {
      throw makeError()
    }
    await createConsumer({ name: 'c', events: [on(orderPaid, chargeCard)] })(batch())
    expect(output()).toMatch(/"stack":"at .*chargeCard.*everyday-use\.unit\.test\.ts:\d+/)
    expect(output()).toContain('`onError`')
    expect(output()).not.toContain('SECRET')
  })
})
