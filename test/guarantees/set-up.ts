import { Duration } from 'aws-cdk-lib'
import type { OutboxEvent } from 'serverless-outbox'
import type { Duration as CloudDuration, Fault, LocalCloudOptions } from 'serverless-outbox/local'
import { expect } from 'vitest'
import { type OutboxCloudSetup, setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { editRow, readRows, untilSettled } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'
import { published } from './calls.js'

export const SECOND = 1_000
export const MINUTE: number = 60 * SECOND
export const HOUR: number = 60 * MINUTE

/** Stream options that keep records in the order of their commits. */
export const IN_COMMIT_ORDER = { shuffle: false, delayedTransactions: 0 } as const

/** Returns a generator of numbers from 0 to 1 that is the same for the same seed. */
export function seededRandom(seed: number): () => number {
  let state = seed
  return () => {
    state = (state * 1664525 + 1013904223) % 2 ** 32
    return state / 2 ** 32
  }
}

/** Waits until every row of the table is PUBLISHED. */
export function untilAllPublished(setup: OutboxCloudSetup): Promise<void> {
  return untilSettled(setup.cloud, async () =>
    (await readRows(setup)).every(({ obStatus }) => obStatus === 'PUBLISHED'),
  )
}

/** Waits for all that the bus accepted. Then checks that the committed events, and no others, arrived exactly once. */
export async function expectEachArrivedOnce(
  { cloud, ledger }: OutboxCloudSetup,
  count: number,
): Promise<void> {
  await ledger.complete()
  await ledger.arrived(published(cloud).length)
  expect(ledger.balance()).toMatchObject({
    arrived: count,
    lost: [],
    phantom: [],
    duplicates: 0,
    altered: [],
  })
}

/** Schedules an event for each aggregate ID, and waits until they are due. Only the sweeper sends such events. */
export async function writeDueEvents(
  { cloud, outbox, ledger }: Pick<OutboxCloudSetup, 'cloud' | 'outbox' | 'ledger'>,
  aggregateIds: readonly string[],
): Promise<readonly OutboxEvent[]> {
  const availableAt = new Date(cloud.clock.now() + 60_000)
  const events = aggregateIds.map((aggregateId) =>
    thingHappened.create({ aggregateId, data: { text: `ünïcode 🚚 ${aggregateId}` }, availableAt }),
  )
  await outbox.transact((tx) => tx.publish(...events))
  for (const { eventId } of events) ledger.acknowledge(eventId)
  await cloud.clock.advance('61s')
  return events
}

interface DeadLetterSetup extends OutboxCloudSetup {
  /** Restores the row's detail. */
  readonly repair: () => Promise<void>
}

interface DeadLetterOptions {
  readonly local?: Omit<LocalCloudOptions, 'assembly'>
  /** Starts before the event is written. */
  readonly fault?: Fault
  /** The time that must pass if only a sweep can send the notice. */
  readonly advance?: CloudDuration
}

/** Starts a cloud with one dead letter, whose row was written with a broken detail. Its notice has been sent. */
export async function setUpDeadLetter({
  local,
  fault,
  advance,
}: DeadLetterOptions = {}): Promise<DeadLetterSetup> {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.minutes(5) } }), {}, local)
  const { cloud, outbox, ledger } = setup
  if (fault !== undefined) cloud.faults.inject(fault)
  const event = thingHappened.create({ aggregateId: 'dead', data: { text: 'whole, ünïcode 🚚' } })
  const [item] = await outbox.batch().add(event).items()
  const { Item: row = {} } = item?.Put ?? {}
  await outbox.transact((tx) => tx.put({ Item: { ...row, obDetail: 'broken' } }))
  ledger.acknowledge(event.eventId)
  if (advance !== undefined) await cloud.clock.advance(advance)
  await untilSettled(cloud, async () =>
    (await readRows(setup)).some(({ obShard }) => String(obShard).startsWith('D#')),
  )
  return { ...setup, repair: () => editRow(setup, event, { obDetail: row['obDetail'] }) }
}
