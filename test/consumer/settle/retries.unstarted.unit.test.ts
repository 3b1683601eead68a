import { ChangeMessageVisibilityCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { beforeEach, describe, expect, it } from 'vitest'
import { createConsumer, type Delivery, deliveryOf } from '../../../lib/index.js'
import { FakeClock } from '../../support/fake-clock.js'
import { setUpSqs } from '../../support/mocked-sqs.js'
import { capturedOutput } from '../../support/output.js'
import { DAY, failures, mail, paid, receivedBatch, stubRetryVariables } from '../set-up.js'

const output = capturedOutput()
const sqs = setUpSqs(mockClient(SQSClient))
beforeEach(() => stubRetryVariables())

const waits = () =>
  sqs.commandCalls(ChangeMessageVisibilityCommand).map(({ args }) => args[0].input.VisibilityTimeout)

/** The first event of each batch uses up the invocation's time. Each backoff is as short as jitter allows. */
function setUp(timeoutSeconds = 300) {
  let left = 0
  const deliveries: Delivery[] = []
  const context = { getRemainingTimeInMillis: () => left }
  const OrderPaid = () => {
    left = 900
  }
  const handler = createConsumer(
    mail,
    { OrderPaid },
    {
      clock: new FakeClock(),
      random: () => 0,
      onError: (_, event) => event && deliveries.push(deliveryOf(event)),
    },
  )
  function deliver(length: number, receipt = {}) {
    left = timeoutSeconds * 1000
    return handler(
      receivedBatch(
        Array.from({ length }, (_, index) => paid('a', index + 1)),
        receipt,
      ),
      context,
    )
  }
  return { deliver, deliveries, context }
}

describe('messages of a standard queue for which no time is left', () => {
  it('get the usual backoff, and do not count as failing events', async () => {
    const { deliver } = setUp()
    expect(await deliver(3)).toEqual(failures(1, 2))
    await deliver(2, { attempt: 4, age: 900 })
    expect(waits()).toEqual([5, 5, 40])
    expect(output()).not.toContain('ConsumerRetryAge')
  })

  it('cause at most ten calls to SQS in each invocation', async () => {
    const { deliver } = setUp()
    expect((await deliver(15)).batchItemFailures).toHaveLength(14)
    expect(waits()).toHaveLength(10)
    await deliver(15)
    expect(waits()).toHaveLength(20)
  })

  it.each([
    ["if the backoff is not shorter than the function's timeout", 40, { attempt: 4, age: 900 }],
    ['after `giveUpAfter`', 300, { attempt: 2, age: DAY }],
  ])("keep the queue's own wait %s", async (_, timeout, receipt) => {
    expect(await setUp(timeout).deliver(2, receipt)).toEqual(failures(1))
    expect(waits()).toEqual([])
  })

  it('stay in the queue if SQS refuses the wait', async () => {
    sqs.onAnyCommand().rejects(new Error())
    expect(await setUp().deliver(3)).toEqual(failures(1, 2))
    expect(output()).toContain('A call to SQS failed')
  })

  it.each([
    [{ attempt: 1 }, false],
    [{ attempt: 2, age: DAY }, false],
    [{ attempt: 210 }, true],
  ])(
    'have a delivery in `onError` that says whether they become dead letters: %o',
    async (receipt, isLastTry) => {
      const { deliver, deliveries, context } = setUp()
      expect(await deliver(2, receipt)).toEqual(isLastTry ? failures() : failures(1))
      expect(deliveries).toMatchObject([
        { attempt: receipt.attempt, isLastTry, source: paid().source, lambdaContext: context },
      ])
      expect(deliveries[0]?.signal.reason).toMatchObject({ name: 'OutOfTime' })
    },
  )
})
