import type { Ledger, LocalCloud } from 'serverless-outbox/local'
import { V7Generator } from 'uuidv7'
import { orderPaid } from '../../examples/orders/events.js'
import type { Item, Operator } from './operator.js'
import type { Progress } from './output.js'

interface Detail {
  readonly metadata: Readonly<Record<string, unknown>>
  readonly data: { readonly total: { readonly cents: number; readonly currency: string } }
}

/** An event entered by hand in the DynamoDB console, with a typo that makes it impossible to send. */
export class BrokenEvent {
  readonly #operator: Operator
  readonly #ledger: Ledger
  readonly #clock: LocalCloud['clock']
  #row: Item | undefined
  #orderId = ''
  #intended = ''

  constructor(operator: Operator, ledger: Ledger, clock: LocalCloud['clock']) {
    this.#operator = operator
    this.#ledger = ledger
    this.#clock = clock
  }

  /**
   * Simulates "Duplicate item" on the order's first event, which is still pending. The copy says that the order is
   * paid, but its JSON lacks the closing brace.
   */
  async enter(orderId: string): Promise<void> {
    const [placed] = await this.#operator.rowsOf('Order', orderId)
    if (placed === undefined) throw new Error(`There is no event of order ${orderId} to copy`)
    const { metadata, data }: Detail = JSON.parse(String(placed['obDetail']))
    // Commands look for an event near the time in its ID, so the ID must follow the cloud's clock.
    const eventId = new V7Generator().generateOrResetWithTs(Math.floor(this.#clock.now())).toString()
    const occurredAt = new Date(this.#clock.now()).toISOString()
    this.#orderId = orderId
    this.#intended = JSON.stringify({
      metadata: { ...metadata, eventId, eventType: orderPaid.type, aggregateVersion: 2, occurredAt },
      data: { paymentId: 'by phone', total: data.total },
    })
    this.#row = {
      ...placed,
      sk: eventId,
      obType: orderPaid.type,
      obTime: occurredAt,
      obSeq: String(placed['obSeq']).replace('1.', '2.'),
      obDetail: this.#intended.slice(0, -1),
    }
    await this.#operator.create(this.#row)
    this.#ledger.acknowledge(eventId)
  }

  /** Puts the brace back. */
  async repair(): Promise<void> {
    if (this.#row !== undefined) await this.#operator.repair(this.#row, this.#intended)
  }

  /** Returns its row, if the table still has it. */
  async readRow(): Promise<Item | undefined> {
    const rows = await this.#operator.rowsOf('Order', this.#orderId)
    return rows.find(({ sk }) => sk === this.#row?.['sk'])
  }

  /** How often it arrived. */
  arrivals(): number {
    return this.#ledger.arrivalsOf(String(this.#row?.['sk'])).length
  }
}

export interface DeadLetterStage {
  readonly cloud: LocalCloud
  readonly operator: Operator
  readonly brokenEvent: BrokenEvent
  readonly progress: Progress
  /** Prints a dead letter's notice as it appears in the queue. */
  readonly show: (body: string) => void
}

/** Long enough for several sweeps and their backoff. */
const MAX_WAIT_MINUTES = 30

/** Shows the hand-entered event's dead letter, repairs it and redrives it. Returns 1 if it then arrives, else 0. */
export async function runDeadLetter({
  cloud,
  operator,
  brokenEvent,
  progress,
  show,
}: DeadLetterStage): Promise<number> {
  progress.print('\nSomeone enters a payment by hand in the DynamoDB console, and forgets a brace.')
  progress.print(
    'That event cannot be sent, but it blocks no others. Its notice is in the dead-letter queue:',
  )
  for (const body of await operator.readDeadLetters()) show(body)
  await brokenEvent.repair()
  await operator.redriveAll()
  progress.print('An operator fixes the row and chooses "Start DLQ redrive" in the SQS console.')
  for (let waited = 0; waited < MAX_WAIT_MINUTES && brokenEvent.arrivals() === 0; waited += 1)
    await cloud.clock.advance('1m')
  const redriven = brokenEvent.arrivals() > 0
  progress.print(
    redriven ? 'The consumers have now received it, with its original ID.' : 'The event did not arrive.',
  )
  return redriven ? 1 : 0
}
