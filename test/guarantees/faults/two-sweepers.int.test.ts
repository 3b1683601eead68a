import { InvokeCommand, LambdaClient, UpdateFunctionConfigurationCommand } from '@aws-sdk/client-lambda'
import { Duration } from 'aws-cdk-lib'
import type { ApiCall } from 'serverless-outbox/local'
import { ConnectionReset } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { type OutboxCloudSetup, SWEEPER, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { readRows } from '../../support/cloud/rows.js'
import { isClaim, lookedUpIds, published, sendsEvents } from '../calls.js'
import { expectEachArrivedOnce, writeDueEvents } from '../set-up.js'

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
  const { cloud } = setup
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

const ROWS = 10

it('two sweepers that read the same due rows publish each event once', async () => {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.hours(1) } }))
  const { cloud } = setup
  const lambda = new LambdaClient(cloud.clientConfig)
  onTestFinished(() => lambda.destroy())
  const sweepTwice = async (): Promise<void> => {
    const command = () => new InvokeCommand({ FunctionName: cloud.physicalId(SWEEPER), Payload: '{}' })
    const responses = await Promise.all([lambda.send(command()), lambda.send(command())])
    for (const { FunctionError } of responses) expect(FunctionError).toBeUndefined()
  }
  // Warms up both environments, so that neither waits long for the other.
  await sweepTwice()
  // The rows are in two shards and fit on the first page, so a sweeper reads them all before it claims any.
  await writeDueEvents(
    setup,
    Array.from({ length: ROWS }, (_, index) => (index % 2 === 0 ? 'a' : 'b')),
  )

  const reads = new Map<string | undefined, Set<string>>()
  const claimers = new Set<string | undefined>()
  let bothHaveRead: () => void = () => undefined
  const barrier = new Promise<void>((resolve) => {
    bothHaveRead = resolve
  })
  cloud.intercept(async (call, next, signal) => {
    const worker = call.caller.environmentId
    if (isClaim(call)) {
      await barrier
      claimers.add(worker)
      // If the sweeper has given up on this call, the claim must not take effect.
      if (signal.aborted) throw new ConnectionReset()
    }
    const response = await next()
    if (call.operation === 'BatchGetItem') {
      const read = reads.get(worker) ?? new Set()
      for (const eventId of lookedUpIds(call)) read.add(eventId)
      reads.set(worker, read)
      if ([...reads.values()].filter(({ size }) => size === ROWS).length === 2) bothHaveRead()
    }
    return response
  })
  await sweepTwice()
  expect(claimers.size).toBe(2)
  // No lease expired, so no event is sent twice.
  await expectEachArrivedOnce(setup, ROWS)
  expect(await readRows(setup)).toMatchObject(Array(ROWS).fill({ obStatus: 'PUBLISHED', obClaims: 1 }))
})
