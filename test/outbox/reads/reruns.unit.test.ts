import { describe, expect, it } from 'vitest'
import { OutboxError, type Transaction } from '../../../lib/index.js'
import { recordOutbox } from '../../../lib/testing/index.js'
import { payment } from '../../support/events.js'
import { FakeClock } from '../../support/fake-clock.js'
import { emittedWarnings } from '../../support/output.js'

const warnings = emittedWarnings()

const Key = { pk: 'ORDER#secret', sk: 'ORDER' }
const LOCK = { ...Key, sk: 'LOCK' }

/** Saves the order, if it still has the version that was read. */
function save(tx: Transaction, version: number): void {
  tx.update({
    Key,
    UpdateExpression: 'SET orderStatus = :status',
    ConditionExpression: 'version = :version',
    ExpressionAttributeValues: { ':version': version, ':status': 'paid' },
  })
}

/** Runs the work three times, because its first two commits meet a conflict. */
async function warningsAfter(work: (tx: Transaction, run: number) => unknown): Promise<string[]> {
  const { outbox, failNext } = recordOutbox({ clock: new FakeClock() })
  for (const _ of [1, 2]) failNext(new OutboxError('CONFLICT', 'Someone was faster'))
  let runs = 0
  await outbox.transact((tx) => work(tx, ++runs), { attempts: 3 })
  return warnings()
}

describe('a later run that leaves out an event from before the call', () => {
  it.each([
    ['has no other event', 0],
    ['has an event of its own', 1],
  ])('gets a conflict and no further run, if it %s', async (_, own) => {
    const { outbox, failNext, writes, events } = recordOutbox({ clock: new FakeClock() })
    failNext(new OutboxError('CONFLICT', 'Someone was faster'))
    const pending = [payment('secret')]
    let runs = 0
    const work = (tx: Transaction) => {
      save(tx, ++runs)
      tx.publish(...pending.splice(0), ...Array.from({ length: own }, () => payment('1')))
    }
    await expect(outbox.transact(work, { attempts: 5 })).rejects.toMatchObject({
      code: 'CONFLICT',
      message: expect.stringMatching(/^(?!.*secret).*`pullEvents\(\)`/),
    })
    expect([runs, writes, events]).toEqual([2, [], []])
  })

  it.each<[string, (tx: Transaction) => void]>([
    ['does nothing', () => {}],
    ['only has a check', (tx) => tx.check({ Key: LOCK, ConditionExpression: 'attribute_exists(pk)' })],
  ])('gets a conflict if it %s, and has read no reason for that', async (_, begin) => {
    const pending = [payment('secret')]
    const work = (tx: Transaction, run: number) => {
      begin(tx)
      if (pending.length === 0) return
      save(tx, run)
      tx.publish(...pending.splice(0))
    }
    await expect(warningsAfter(work)).rejects.toMatchObject({
      code: 'CONFLICT',
      message: expect.stringContaining('`pullEvents()`'),
    })
  })
})

describe('a later run that has lost its own events gets a warning', () => {
  const warned = [expect.stringMatching(/^HINT_ATTEMPT_WITHOUT_EVENTS: (?!.*secret).*--disable-warning/)]

  it('if they were made from facts that are gone, and it has read a newer version', async () => {
    const facts = ['secret']
    const work = (tx: Transaction, run: number) => {
      save(tx, run)
      tx.publish(...facts.splice(0).map((id) => payment(id)))
    }
    expect(await warningsAfter(work)).toEqual(warned)
  })

  it('if a run without writes came between', async () => {
    const work = (tx: Transaction, run: number) => {
      if (run === 2) tx.check({ Key, ConditionExpression: 'attribute_exists(pk)' })
      else save(tx, run)
      if (run === 1) tx.publish(payment('secret'))
    }
    expect(await warningsAfter(work)).toEqual(warned)
  })
})

describe('a later run gets no warning', () => {
  it('if it publishes the same events again', async () => {
    const events = [payment('1')]
    const work = (tx: Transaction) => {
      save(tx, 7)
      tx.publish(...events)
    }
    expect(await warningsAfter(work)).toEqual([])
  })

  it('if it reads a newer version, and decides on fewer events', async () => {
    const work = (tx: Transaction, run: number) => {
      save(tx, run)
      tx.publish(payment('1'))
      if (run === 1) tx.publish(payment('2'))
    }
    expect(await warningsAfter(work)).toEqual([])
  })

  it('if it writes nothing, and the earlier run has created its event itself', async () => {
    const work = (tx: Transaction, run: number) => {
      if (run > 1) return
      save(tx, run)
      tx.publish(payment('1'))
    }
    expect(await warningsAfter(work)).toEqual([])
  })

  it('if it reads that nothing is left to write', async () => {
    const event = payment('1')
    const work = async (tx: Transaction, run: number) => {
      await tx.get({ Key })
      if (run > 1) return
      save(tx, run)
      tx.publish(event)
    }
    expect(await warningsAfter(work)).toEqual([])
  })

  it('if no run has events', async () => {
    expect(await warningsAfter((tx) => save(tx, 7))).toEqual([])
  })
})
