import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { Duration } from 'aws-cdk-lib'
import { ConnectionReset } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { SWEEPER, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { readRows } from '../../support/cloud/rows.js'
import { isClaim, lookedUpIds } from '../calls.js'
import { expectEachArrivedOnce, writeDueEvents } from '../set-up.js'

const ROWS = 10

it('two sweepers that read the same due rows publish each event once', async () => {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.hours(1) } }))
  const { cloud, ledger } = setup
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
