// A waiting event keeps its receive count through an upgrade. If the queue then allows fewer, SQS makes it a dead letter.

import { App, Duration, Stack } from 'aws-cdk-lib'
import { type FunctionProps, Runtime } from 'aws-cdk-lib/aws-lambda'
import type { CfnQueue } from 'aws-cdk-lib/aws-sqs'
import * as today from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { handlerFunction, type UntypedProps } from '../support/cdk/consumer-stack.js'
import { RELEASES, releaseConstructs } from '../support/earlier-releases.js'

const minutes = (timeout: number): Partial<FunctionProps> => ({ timeout: Duration.minutes(timeout) })

const CONSUMERS: Readonly<Record<string, readonly [Partial<FunctionProps>, UntypedProps?]>> = {
  Defaults: [{}],
  ThreeMinutes: [minutes(3)],
  FiveMinutes: [minutes(5)],
  TenMinutes: [minutes(10)],
  Python: [{ runtime: Runtime.PYTHON_3_13 }],
  OwnWait: [minutes(4), { hold: { retryAfter: Duration.minutes(1) } }],
  ShortRetention: [minutes(1), { retention: Duration.days(4) }],
  ExpiringLetters: [minutes(1), { retry: { keepDeadLettersFor: Duration.days(5) } }],
  WithoutHold: [minutes(5), { hold: undefined }],
  WithoutRetry: [minutes(5), { retry: false }],
}

function receivesWith({ TransactionalOutbox }: typeof today): number[] {
  const stack = new Stack(new App(), 'Shop')
  const outbox = new TransactionalOutbox(stack, 'Outbox', { monitoring: false })
  return Object.entries(CONSUMERS).map(([id, [fn, props]]) => {
    const handler = handlerFunction(stack, id, fn)
    const { queue } = outbox.addConsumer(id, {
      allEventsOf: 'Order',
      inbox: true,
      hold: {},
      retry: true,
      handler,
      ...props,
    })
    return stack.resolve((queue.node.defaultChild as CfnQueue).redrivePolicy).maxReceiveCount
  })
}

const present = receivesWith(today)

// 0.3.0 is the first release with `retry`.
it.each(RELEASES.slice(RELEASES.indexOf('0.3.0')))(
  'an upgrade from %s lowers no `maxReceiveCount`',
  async (version) => {
    const released = receivesWith(await releaseConstructs(version))
    const counts = Object.keys(CONSUMERS).map((id, n) => ({
      id,
      was: Number(released[n]),
      is: Number(present[n]),
    }))
    expect(counts.filter(({ was, is }) => !(is >= was))).toEqual([])
  },
  60_000,
)
