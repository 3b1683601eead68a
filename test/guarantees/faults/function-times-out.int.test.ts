import { Duration } from 'aws-cdk-lib'
import { type ApiCall, ConnectionReset, type LocalCloud } from 'serverless-outbox/local'
import { expect, it } from 'vitest'
import { REDRIVE, RELAY, SWEEPER, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { moveNotices } from '../../support/cloud/queues.js'
import { readRows } from '../../support/cloud/rows.js'
import { thingHappened } from '../../support/events.js'
import { isClaim, isMark, published, sendsEvents } from '../calls.js'
import {
  expectEachArrivedOnce,
  IN_COMMIT_ORDER,
  setUpDeadLetter,
  untilAllPublished,
  writeDueEvents,
} from '../set-up.js'

it('a relay that times out at any of its calls gets its records again, and repeats only unmarked events', async () => {
  const setup = await setUpOutboxCloud(
    () => ({ sweeper: { interval: Duration.hours(1) } }),
    {},
    { streams: IN_COMMIT_ORDER },
  )
  const { cloud, outbox, ledger } = setup
  const rounds = [
    { title: 'look-up', at: isCall('BatchGetItem'), when: 'after', repeats: 0 },
    { title: 'call', at: sendsEvents, when: 'before', repeats: 0 },
    // The relay never learns that the call was accepted, so it repeats all four entries.
    { title: 'call', at: sendsEvents, when: 'after', repeats: 4 },
    { title: 'mark', at: isMark, when: 'before', repeats: 4 },
    { title: 'mark', at: isMark, when: 'after', repeats: 0 },
  ] as const
  for (const { title, at, when, repeats } of rounds) {
    const before = ledger.balance().duplicates
    const { timedOut } = timeOutAt(cloud, at, when)
    const events = Array.from({ length: 4 }, (_, index) =>
      thingHappened.create({ aggregateId: 'a', data: { text: `ünïcode 🚚 ${index}` } }),
    )
    await outbox.transact((tx) => tx.publish(...events))
    for (const { eventId } of events) ledger.acknowledge(eventId)
    await timedOut
    await untilAllPublished(setup)
    await ledger.arrived(published(cloud).length)
    expect([title, when, ledger.balance().duplicates - before]).toEqual([title, when, repeats])
  }
  await cloud.quiet()
  const errors = cloud.invocations(RELAY).flatMap(({ errorType }) => errorType ?? [])
  expect(errors).toEqual(rounds.map(() => 'Sandbox.Timedout'))
  expect(ledger.balance()).toMatchObject({ arrived: 20, lost: [], phantom: [], altered: [] })
  for (const row of await readRows(setup)) expect(row).not.toHaveProperty('obAttempts')
})

it('a sweeper that times out at any of its calls loses its claims, and the next sweep delivers the events', async () => {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.hours(1) } }))
  const { cloud, ledger } = setup
  const rounds = [
    { title: 'claim', at: isClaim, when: 'after', repeats: 0 },
    { title: 'call', at: sendsEvents, when: 'before', repeats: 0 },
    { title: 'call', at: sendsEvents, when: 'after', repeats: 4 },
    { title: 'mark', at: isMark, when: 'before', repeats: 4 },
    { title: 'mark', at: isMark, when: 'after', repeats: 0 },
  ] as const
  for (const { title, at, when, repeats } of rounds) {
    const before = ledger.balance().duplicates
    await writeDueEvents(setup, ['a', 'a', 'a', 'a'])
    timeOutAt(cloud, at, when)
    expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ errorType: 'Sandbox.Timedout' })
    await cloud.clock.advance('2m')
    expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ kind: 'success' })
    await ledger.complete()
    await ledger.arrived(published(cloud).length)
    expect([title, when, ledger.balance().duplicates - before]).toEqual([title, when, repeats])
  }
  expect(ledger.balance()).toMatchObject({ arrived: 20, lost: [], phantom: [], altered: [] })
  for (const row of await readRows(setup)) {
    expect(row).toMatchObject({ obStatus: 'PUBLISHED' })
    expect(row).not.toHaveProperty('obAttempts')
  }
})

// A redrive reads the row, then writes it. SQS delivers its message again after the visibility timeout of six minutes.
it.each([
  ['is killed before its write reaches the table', 'kill', 'before'],
  ['is killed after its write took effect', 'kill', 'after'],
  ['times out after its write took effect', 'time-out', 'after'],
] as const)(
  'a redrive that %s gets its message again, and the event is delivered once',
  async (_, end, when) => {
    const setup = await setUpDeadLetter()
    const { cloud, repair } = setup
    await repair()
    if (end === 'kill') cloud.faults.crash(REDRIVE, { call: 2, when })
    else timeOutAt(cloud, isCall('UpdateItem'), when)
    await moveNotices(setup)
    await cloud.clock.advance('20m')
    const errors = cloud.invocations(REDRIVE).map(({ errorType }) => errorType)
    // The second invocation succeeds, whether or not the row was already redriven. There is no third.
    expect(errors).toEqual([end === 'kill' ? 'Runtime.ExitError' : 'Sandbox.Timedout', undefined])
    await expectEachArrivedOnce(setup, 1)
    expect(await readRows(setup)).toMatchObject([{ obStatus: 'PUBLISHED', obDeaths: 1 }])
  },
)

function isCall(operation: string): (call: { readonly operation: string }) => boolean {
  return (call) => call.operation === operation
}

/**
 * Withholds the response to the next matching call, and jumps two minutes ahead so that Lambda times the caller out.
 */
function timeOutAt(
  cloud: LocalCloud,
  at: (call: ApiCall) => boolean,
  when: 'before' | 'after',
): { readonly timedOut: Promise<void> } {
  let reportTimeout: () => void = () => undefined
  const timedOut = new Promise<void>((resolve) => {
    reportTimeout = resolve
  })
  let victim: string | undefined
  cloud.intercept(async (call, next, signal) => {
    const { environmentId } = call.caller
    // The jump also fires the function's call timeouts. On AWS it would be dead by then, so its retries must not
    // arrive.
    if (environmentId !== undefined && environmentId === victim) throw new ConnectionReset()
    if (environmentId === undefined || victim !== undefined || !at(call)) return next()
    victim = environmentId
    if (when === 'after') await next()
    const hungUp = new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }))
    await call.idle(async () => {
      cloud.clock.jump('2m')
      reportTimeout()
      await hungUp
    })
    throw new ConnectionReset()
  })
  return { timedOut }
}
