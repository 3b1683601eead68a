import { describe, expect, it } from 'vitest'
import { createConsumer } from '../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../lib/testing/index.js'
import { payment } from '../support/events.js'
import { capturedOutput } from '../support/output.js'
import { mail } from './set-up.js'

const output = capturedOutput()

const batch = () => sqsEvent([eventBridgeEvent(payment('o-1'))])

describe('the log of a handler that throws, with `logErrorMessages: false`,', () => {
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
    await createConsumer(mail, { OrderPaid: chargeCard }, { logErrorMessages: false })(batch())
    expect(output()).toMatch(/"stack":"at .*chargeCard.*consumer-report\.unit\.test\.ts:\d+/)
    expect(output()).toContain('`onError`')
    expect(output()).not.toContain('SECRET')
  })
})
