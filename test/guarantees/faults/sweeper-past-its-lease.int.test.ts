import { LambdaClient, UpdateFunctionConfigurationCommand } from '@aws-sdk/client-lambda'
import { Duration } from 'aws-cdk-lib'
import type { ApiCall } from 'serverless-outbox/local'
import { expect, it, vi } from 'vitest'
import { type OutboxCloudSetup, SWEEPER, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { readRows } from '../../support/cloud/rows.js'
import { isClaim, published, sendsEvents } from '../calls.js'
import { expectEachArrivedOnce, writeDueEvents } from '../set-up.js'

vi.setConfig({ testTimeout: 240_000 })

/** The construct limits a sweep to half a lease, so this changes the function's timeout by hand. */
async function setUpLongSweeps(): Promise<OutboxCloudSetup> {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.hours(1) } }))
  const { cloud } = setup
  const lambda = new LambdaClient(cloud.clientConfig)
  await lambda.send(
    new UpdateFunctionConfigurationCommand({ FunctionName: cloud.physicalId(SWEEPER), Timeout: 900 }),
  )
  lambda.destroy()
  return setup
}

interface Stall {
  /** Resolves when the sweeper has stalled. */
  readonly begun: Promise<void>
  readonly end: () => void
  /** The calls that it made after the stall. */
  readonly lateCalls: () => readonly string[]
}

/** Stalls the first sweeper that makes a matching call. Other sweepers keep running. */
function stallFirst(
  { cloud }: OutboxCloudSetup,
  at: (call: ApiCall) => boolean,
  when: 'before' | 'after',
): Stall {
  let begin: () => void = () => undefined
  let end: () => void = () => undefined
  const begun = new Promise<void>((resolve) => {
    begin = resolve
  })
  const ended = new Promise<void>((resolve) => {
    end = resolve
  })
  let stalled: string | undefined
  const late: string[] = []
  cloud.intercept(async (call, next) => {
    const worker = call.caller.environmentId
    if (stalled === undefined && worker !== undefined && at(call)) {
      stalled = worker
      const response = when === 'after' ? await next() : undefined
      begin()
      await call.idle(() => ended)
      return response ?? next()
    }
    // The jump past the lease fires its call timeouts. The calls that it makes then are stalled too.
    if (worker === undefined || worker !== stalled) return next()
    await call.idle(() => ended)
    late.push(call.operation)
    return next()
  })
  return { begun, end, lateCalls: () => late }
}

it('a sweeper that stalls in PutEvents past its lease cannot change the rows any more', async () => {
  const setup = await setUpLongSweeps()
  const { cloud, ledger } = setup
  const [, , unlucky] = await writeDueEvents(setup, ['a', 'a', 'a'])
  const stall = stallFirst(setup, sendsEvents, 'before')
  const first = cloud.invoke(SWEEPER, {})
  await stall.begun

  // The second sweeper takes over. One entry fails, so one row stays pending under the second sweeper's fence.
  cloud.clock.jump('3m')
  cloud.faults.inject({
    service: 'events',
    operation: 'PutEvents',
    kind: 'partial',
    entries: ({ Detail }) => String(Detail).includes(String(unlucky?.eventId)),
    to: '2m',
  })
  expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ kind: 'success' })
  const rowsAfterSecondSweep = await readRows(setup)
  expect(rowsAfterSecondSweep.map(({ obStatus }) => obStatus).sort()).toEqual([
    'PENDING',
    'PUBLISHED',
    'PUBLISHED',
  ])

  // The first sweeper's call finally reaches EventBridge, and it tries to release its rows.
  stall.end()
  expect(await first).toMatchObject({ kind: 'success' })
  expect(stall.lateCalls()).toContain('BatchExecuteStatement')
  expect(await readRows(setup)).toEqual(rowsAfterSecondSweep)

  await cloud.clock.advance('5m')
  await cloud.invoke(SWEEPER, {})
  await ledger.arrived(published(cloud).length)
  expect((await readRows(setup)).map(({ obStatus }) => obStatus)).toEqual(Array(3).fill('PUBLISHED'))
  const { duplicates, ...balance } = ledger.balance()
  expect(balance).toMatchObject({ arrived: 3, lost: [], phantom: [], altered: [] })
  // Two workers held each event at the same time, which allows one duplicate of each.
  expect(duplicates).toBe(3)
  for (const { eventId } of ledger.arrivals()) expect(ledger.arrivalsOf(eventId)).toHaveLength(2)
})

it('a sweeper that gets the response to its claim after the lease has expired sends nothing', async () => {
  const setup = await setUpLongSweeps()
  const { cloud, ledger } = setup
  await writeDueEvents(setup, ['a', 'a', 'a'])
  const stall = stallFirst(setup, isClaim, 'after')
  const first = cloud.invoke(SWEEPER, {})
  await stall.begun
  cloud.clock.jump('3m')
  expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ kind: 'success' })
  const rowsAfterSecondSweep = await readRows(setup)
  expect(rowsAfterSecondSweep).toMatchObject(Array(3).fill({ obStatus: 'PUBLISHED', obClaims: 2 }))

  stall.end()
  expect(await first).toMatchObject({ kind: 'success' })
  expect(await readRows(setup)).toEqual(rowsAfterSecondSweep)
  await expectEachArrivedOnce(setup, 3)
})
