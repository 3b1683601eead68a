import { Outbox } from 'serverless-outbox'
import { thingHappened } from '../../support/events.js'

/** One event of a transaction. */
export interface EventToWrite {
  readonly aggregateId: string
  readonly aggregateVersion?: number
  readonly text: string
  /** Milliseconds from now. @default - immediately */
  readonly availableIn?: number
  /** A prefix for the stored detail, which makes it invalid JSON. */
  readonly brokenBy?: string
}

const outbox = Outbox.fromEnvironment()

/** Writes the events of one invocation in one transaction. */
export async function handler(requested: readonly EventToWrite[]): Promise<void> {
  const broken = new Map<string, string>()
  const events = requested.map(({ aggregateId, aggregateVersion, availableIn, brokenBy, text }) => {
    const event = thingHappened.create({
      aggregateId,
      data: { text },
      ...(availableIn === undefined
        ? { aggregateVersion }
        : { availableAt: new Date(Date.now() + availableIn) }),
    })
    if (brokenBy !== undefined) broken.set(event.eventId, brokenBy)
    return event
  })
  const items = await outbox
    .batch()
    .add(...events)
    .items()
  await outbox.transact((tx) => {
    for (const { Put } of items) {
      const { Item: row = {} } = Put
      const prefix = broken.get(String(row['sk'])) ?? ''
      tx.put({ Item: { ...row, obDetail: `${prefix}${row['obDetail']}` } })
    }
  })
}
