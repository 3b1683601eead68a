import { GetEventSourceMappingCommand } from '@aws-sdk/client-lambda'
import { OWNER, ownerOf } from '../../../lib/store/layout.js'
import { dueBy } from '../../../lib/store/row.js'
import type { InvocationChange } from '../../../local/cloud/index.js'
import type { AwsClients } from '../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../commands/shared/aws/find-outbox.js'
import type { SelectedRow } from '../../commands/shared/rows/row-summary.js'
import type { Journeys } from './journeys.js'

interface Batch {
  readonly environmentId: string | undefined
  /** Rows that the relay has read but not yet updated. */
  readonly open: Set<string>
  /** The last error code that EventBridge returned. */
  refusal?: string
}

/**
 * Tracks the relay's current batches, because no AWS call shows that the relay was killed while handling an event, or
 * left it for Lambda to retry.
 */
export class RelayBatches {
  readonly #journeys: Journeys
  /** The running batches, by request ID. An execution environment runs one at a time. */
  readonly #batches = new Map<string, Batch>()

  constructor(journeys: Journeys) {
    this.#journeys = journeys
  }

  onInvocation(change: InvocationChange): void {
    if (change.kind === 'begin')
      this.#batches.set(change.requestId, { environmentId: change.environmentId, open: new Set() })
    if (change.kind !== 'end') return
    const { requestId, errorType, at } = change
    const { open, refusal } = this.#batches.get(requestId) ?? {}
    this.#batches.delete(requestId)
    const text = endOf(errorType, refusal)
    if (open === undefined || text === undefined) return
    for (const eventId of open)
      if (this.#isOwnedByRelay(eventId)) this.#journeys.add(eventId, at.getTime(), text, true)
  }

  lookedUp(environmentId: string | undefined, eventId: string): void {
    this.#of(environmentId)?.open.add(eventId)
  }

  /** The relay is done with the event: it updated the row, for example to mark it published or hand it over. */
  written(environmentId: string | undefined, eventId: string): void {
    this.#of(environmentId)?.open.delete(eventId)
  }

  refused(environmentId: string | undefined, errorCode: string): void {
    const batch = this.#of(environmentId)
    if (batch !== undefined) batch.refusal = errorCode
  }

  /**
   * Whether the relay still owns the event. Lambda redelivers all records after a failed one, even those that were
   * published or handed to the sweeper.
   */
  #isOwnedByRelay(eventId: string): boolean {
    const { row, isGone = false } = this.#journeys.find(eventId) ?? {}
    return !isGone && (row === undefined || ownerOf(row.shard) === OWNER.relay)
  }

  #of(environmentId: string | undefined): Batch | undefined {
    return [...this.#batches.values()].find((batch) => batch.environmentId === environmentId)
  }
}

function endOf(errorType: string | undefined, refusal: string | undefined): string | undefined {
  if (errorType === 'Runtime.ExitError')
    return 'The relay was killed while handling it. Lambda will retry the batch'
  if (errorType !== undefined) return `The relay failed with ${errorType}. Lambda will retry the batch`
  if (refusal === undefined) return undefined
  const reason = refusal === 'ServiceUnavailable' ? 'is not responding' : `returned ${refusal}`
  return `The relay could not send it: EventBridge ${reason}`
}

/**
 * How long a stream keeps its records, in seconds.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Streams.html
 */
const RETENTION = 24 * 60 * 60

/**
 * Returns the maximum age of the records that the relay receives: `relay.maxRecordAge`, in milliseconds.
 * https://docs.aws.amazon.com/lambda/latest/api/API_GetEventSourceMapping.html
 *
 * @throws the SDK's error
 */
export async function relayRecordAge(
  { lambda }: Pick<AwsClients, 'lambda'>,
  { relayMappingId: UUID }: Pick<OutboxResources, 'relayMappingId'>,
): Promise<number> {
  const { MaximumRecordAgeInSeconds: age = -1 } =
    UUID === undefined ? {} : await lambda.send(new GetEventSourceMappingCommand({ UUID }))
  // -1 means that records are delivered for as long as the stream keeps them.
  return 1_000 * (age > 0 ? Math.min(age, RETENTION) : RETENTION)
}

/**
 * Returns a test for whether a row's stream record is so old that Lambda drops it. The relay no longer receives such a
 * row, so it waits for the sweeper.
 *
 * @param recordAge the maximum age of a record, in milliseconds
 * @param now milliseconds since the epoch
 */
export function tooOld(recordAge: number, now: number): (row: Pick<SelectedRow, 'shard' | 'due'>) => boolean {
  // While the relay owns a row, its due time is the time it was written.
  const limit = dueBy(now - recordAge)
  return ({ shard, due }) => ownerOf(shard) === OWNER.relay && due !== undefined && due < limit
}
