// What an operator does about a loss: `verify --resend` or `drop`.

import { DisableRuleCommand, EnableRuleCommand } from '@aws-sdk/client-eventbridge'
import { Duration } from 'aws-cdk-lib'
import type { OutboxEvent } from 'serverless-outbox'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { UNATTENDED } from '../../../commands/operation.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'
import { findOutbox } from '../../../commands/shared/aws/find-outbox.js'
import * as mappings from '../../../commands/shared/aws/mappings.js'
import { verify as createQuery } from '../../../commands/verify/verify.js'
import { countsIn, order, setUp } from './set-up.js'

const { cloud, events, cli, must, verify, publish, effects } = await setUp(
  { sweeper: { interval: Duration.hours(1) } },
  [
    { name: 'Shipping', types: ['Placed'], keeps: 'old' },
    { name: 'View', types: ['Moved'], order: 'fromFirst' },
  ],
)

const ON_CALL = { role: 'Shop/OnCall' }

async function lose(consumer: string, ...lost: OutboxEvent[]): Promise<void> {
  const [EventBusName, Name] = cloud.physicalId(`Shop/Outbox/${consumer}/Rule`).split('|')
  await events.send(new DisableRuleCommand({ EventBusName, Name }))
  await publish(...lost)
  await events.send(new EnableRuleCommand({ EventBusName, Name }))
}

describe('drop', () => {
  const drop = (consumer: string, { eventId, aggregateId }: OutboxEvent) =>
    cli(['drop', eventId, '--consumer', consumer, '--aggregate', `Order/${aggregateId}`, '--yes'], ON_CALL)
  const DROPPED = { code: 0, out: expect.stringContaining('1 dropped') }
  const REFUSED = {
    code: 1,
    out: expect.stringContaining('0 dropped'),
    error: expect.stringContaining('may still be queued'),
  }
  const failing = (type: string, id: string) =>
    order(type, id, 1, { failsUntil: cloud.clock.now() + 150_000 })

  it('takes an old loss from a busy consumer, but refuses an event that is being retried', async () => {
    const lost = order('Placed', 'lost', 1)
    await lose('Shipping', lost)
    await cloud.clock.advance('35m')
    const retried = failing('Placed', 'retried')
    await publish(order('Placed', 'fine', 1), retried)
    await cloud.clock.advance('2m')
    expect(await drop('Shipping', retried)).toMatchObject(REFUSED)
    expect(await drop('Shipping', lost)).toMatchObject(DROPPED)
    await cloud.clock.advance('8m')
    expect(countsIn(await verify())['Shipping']).toEqual({ handled: 2, dropped: 1 })
  })

  it("refuses an event in a paused consumer's queue", async () => {
    const event = order('Placed', 'waits', 1)
    await must('pause', '--consumer', 'Shipping')
    await publish(event)
    await cloud.clock.advance('2m')
    const result = await drop('Shipping', event)
    await must('resume', '--consumer', 'Shipping')
    await cloud.clock.advance('3m')
    expect(result).toMatchObject(REFUSED)
  })

  it("takes an event that other code handled, once SQS's counts would show it", async () => {
    const event = order('Placed', 'old', 1)
    await publish(event)
    expect(await drop('Shipping', event)).toMatchObject(REFUSED)
    await cloud.clock.advance('3m')
    expect((await verify()).consumers[0]?.unknown).toMatchObject([{ code: 'otherReader' }])
    expect(await drop('Shipping', event)).toMatchObject(DROPPED)
    expect(await verify()).toMatchObject({ code: 0, complete: true })
  })

  it("tells an ordered consumer's held messages from a retried one", async () => {
    const [a, b] = [order('Moved', 'a', 1), order('Moved', 'b', 1)]
    await lose('View', a, b)
    await publish(order('Moved', 'a', 2), order('Moved', 'a', 3))
    await cloud.clock.advance('2m')
    // The event's own aggregate explains the queue, so the role need not scan the table.
    cloud.faults.inject({
      service: 'dynamodb',
      operation: 'Scan',
      kind: 'error',
      code: 'AccessDeniedException',
    })
    expect(await drop('View', a).finally(() => cloud.faults.clear())).toMatchObject(DROPPED)
    expect(await drop('View', b)).toMatchObject(DROPPED)

    const retried = failing('Moved', 'c')
    await publish(retried, order('Moved', 'c', 2))
    await cloud.clock.advance('2m')
    expect(await drop('View', retried)).toMatchObject(REFUSED)
  })
})

describe('verify', () => {
  it('prints a whole resend command before its other findings, and then says how the alarm ends', async () => {
    await lose('Shipping', order('Placed', 'pasted', 1), order('Renamed', 'pasted', 2))
    const { out } = await cli(['verify'], ON_CALL)
    expect(out).toMatch(/Shipping missed:.*outbox verify --resend.*No consumer handles/s)
    const words = /outbox (verify --resend .*)/.exec(out)?.[1]?.split(' ') ?? []
    const resend = await runCli([...words, '--yes'])
    await cloud.clock.advance('2s')
    expect(await effects('Shipping', 'pasted')).toEqual([1])
    expect(resend).toMatchObject({ code: 0, out: expect.stringContaining('`events-missing`') })
    expect(resend.error).not.toMatch(/before you resend|dead-letter queue/)
  })

  it.each([
    [
      'Refunder reads',
      async () => [{ FunctionArn: 'arn:aws:lambda:us-east-1:111122223333:function:Refunder' }],
    ],
    ['cannot tell whether a function reads', () => Promise.reject(new Error('Rate exceeded'))],
  ])('warns before it resends: %s the dead-letter queue', async (warning, answer) => {
    const { listMappings } = mappings
    const deadLetterArn = cloud.attribute('Shop/Outbox/Shipping/DeadLetterQueue', 'Arn')
    const spy = vi.spyOn(mappings, 'listMappings')
    spy.mockImplementation((clients, filter) =>
      filter.EventSourceArn === deadLetterArn ? answer() : listMappings(clients, filter),
    )
    onTestFinished(() => spy.mockRestore())
    await lose('Shipping', order('Placed', 'refunded', 1))
    const { error } = await cli(['verify', '--resend'], { ...ON_CALL, ask: async () => 'n' })
    expect(error).toContain(`WARNING: ${warning} the dead-letter queue of Shipping`)
    expect(error).toContain('Nothing was done')
  })

  it('counts a consumer as unchecked if a read fails after it was found', async () => {
    const options = { stack: 'Shop', since: new Date(cloud.clock.now()).toISOString() }
    await lose('Shipping', order('Placed', 'unread', 1))
    await cloud.clock.advance('2m')
    const clients = awsClients({ ...cloud.clientConfig, endpointUrl: cloud.endpoint })
    onTestFinished(clients.close)
    vi.spyOn(clients.cloudWatch, 'send').mockRejectedValue(new Error('Rate exceeded'))
    const context = { clients, outbox: await findOutbox(clients, options), options, clock: cloud.clock }
    expect((await createQuery(context).select(UNATTENDED)).uncheckedInApp).toEqual(['Shipping'])
  })
})
