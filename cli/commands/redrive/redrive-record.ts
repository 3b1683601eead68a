// Records a consumer's redrive among the outbox's replays: who ran it, how many letters it sent, and until when.
// A redrive needs only the consumer's queues, so a record that cannot be written gives a warning and stops nothing.

import { errorName } from '../../../lib/errors.js'
import { newRecord } from '../../replay/new-record.js'
import {
  MAX_FAILED_NAMED,
  NO_PROGRESS,
  type ReplayRecord,
  type ReplayState,
} from '../../replay/replay-plan.js'
import { REDRIVE_FILTER, ReplayRecords } from '../../replay/replay-records.js'
import { errorLine } from '../errors.js'
import type { Feedback } from '../operation.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import type { DeadLetters } from '../shared/consumers/dead-letters.js'
import { letterId } from '../shared/consumers/letter.js'
import type { Removal } from '../shared/consumers/remove-letters.js'
import type { Plan } from '../shared/consumers/report.js'
import { explainReadError } from '../shared/deployment/consumer.js'
import type { RedriveOptions } from './options.js'

/** If the process is killed, the record's `updatedAt` is at most this much older than the last send. */
const CHECKPOINT_INTERVAL_MS = 5_000

interface RedriveRun {
  readonly source: DeadLetters
  readonly outbox: OutboxResources
  readonly options: RedriveOptions
  readonly feedback: Feedback
}

/** No method throws. Until `start` has succeeded, the others do nothing. */
export class RedriveRecorder {
  readonly #run: RedriveRun
  readonly #records: ReplayRecords
  #record?: ReplayRecord
  #savedAt = 0
  #hasWarned = false

  constructor(run: RedriveRun) {
    const { tableName, keys, name: outboxName } = run.outbox
    this.#run = run
    this.#records = new ReplayRecords({ client: run.source.clients.documents, tableName, keys, outboxName })
  }

  async start(): Promise<void> {
    const { source, outbox, options } = this.#run
    const { clients, consumer, clock } = source
    this.#savedAt = clock.now()
    try {
      const record = newRecord({
        outboxName: outbox.name,
        by: await clients.caller(),
        now: this.#savedAt,
        plan: {
          from: 'rows',
          filters: REDRIVE_FILTER,
          eventBusArn: outbox.eventBusArn ?? '',
          consumer: { name: consumer.name, stack: options.consumerStack ?? '', queueUrl: consumer.queueUrl },
          rate: options.rate,
          skipMalformed: false,
        },
      })
      await this.#records.create(record)
      this.#record = record
    } catch (error) {
      this.#warn(error)
    }
  }

  /** Call it before each send. */
  async checkpoint(removal: Removal): Promise<void> {
    if (this.#run.source.clock.now() - this.#savedAt >= CHECKPOINT_INTERVAL_MS)
      await this.#save('running', removal)
  }

  async finish(removal: Removal, lastPlan: Plan): Promise<void> {
    const isDone =
      removal.failures.size === 0 &&
      lastPlan.chosen.every(({ shown }) => removal.removed.has(shown.messageId))
    const stopped = this.#run.feedback.isInterrupted() ? 'interrupted' : 'failed'
    await this.#save(isDone ? 'done' : stopped, removal)
  }

  async #save(state: ReplayState, { removed, failures }: Removal): Promise<void> {
    if (this.#record === undefined) return
    this.#savedAt = this.#run.source.clock.now()
    // A letter that could not be deleted was still sent.
    const unsent = [...failures.values()].filter(({ isHalfDone }) => !isHalfDone)
    const record: ReplayRecord = {
      ...this.#record,
      state,
      updatedAt: new Date(this.#savedAt).toISOString(),
      progress: { ...NO_PROGRESS, sent: removed.size + failures.size - unsent.length, failed: unsent.length },
      failedEvents: unsent.slice(0, MAX_FAILED_NAMED).map(({ letter, error }) => ({
        eventId: letterId(letter.shown),
        eventType: letter.shown.type ?? '',
        errorCode: errorName(error),
        errorMessage: errorLine(error, {}),
      })),
    }
    await this.#records.update(record).catch((error: unknown) => this.#warn(error))
  }

  #warn(error: unknown): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    const why = explainReadError(error, this.#run.options, 'outbox.grantOperate')
    this.#run.feedback.note(
      `Warning: the letters are still sent, but the record of this redrive could not be saved: ${why}`,
    )
  }
}
