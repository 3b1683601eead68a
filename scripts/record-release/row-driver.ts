import { SQSClient } from '@aws-sdk/client-sqs'
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { Redrive } from '../../lib/dead-letter/redrive.js'
import { DeadLetterQueue, sendNotices } from '../../lib/dead-letter/send-notices.js'
import { deathOf, settlements } from '../../lib/delivery/next-step.js'
import type { Outcome } from '../../lib/delivery/outcome.js'
import { type PendingRow, readRow } from '../../lib/delivery/pending-row.js'
import { type ApplyOptions, applyChanges } from '../../lib/store/apply-changes.js'
import { OutboxStore } from '../../lib/store/outbox-store.js'
import { keyText, type RowKey } from '../../lib/store/row.js'
import type { TableLayout } from '../../lib/store/transition-writes.js'
import { claimRows } from '../../lib/sweeper/claimed-delivery.js'
import { silentTelemetry } from '../../lib/telemetry/sink.js'
import type { Clock } from '../../lib/util/clock.js'
import type { RowState } from './recorded-rows.js'

const MINUTE = 60_000
const DAY_SECONDS = 24 * 60 * 60

const FAILURE = { code: 'InternalException', message: 'It failed, "so" to say.' }
const REJECTION = { code: 'MalformedDetail', message: 'Detail is malformed.' }

/** Moves a row through its states on a real engine, as the relay, the sweeper and the redrive function would. */
export class RowDriver {
  /** The bodies of the notices that were sent, in order. */
  readonly notices: string[] = []
  readonly #key: RowKey
  readonly #table: TableLayout
  readonly #apply: ApplyOptions

  constructor(documents: DynamoDBDocumentClient, table: TableLayout, key: RowKey, clock: Clock) {
    this.#key = key
    this.#table = table
    const store = new OutboxStore(documents, table)
    this.#apply = { store, clock, random: () => 0.5, until: Number.POSITIVE_INFINITY }
  }

  /** Takes a fresh or scheduled row through the steps that lead to `state`. */
  async moveTo(state: RowState): Promise<void> {
    switch (state) {
      case 'fresh':
      case 'scheduled':
        return
      case 'handedOver':
        return this.#settle({ kind: 'postponed', error: FAILURE })
      case 'claimed':
        return this.#claim()
      case 'backingOff':
        await this.#settle({ kind: 'attempt-failed', error: FAILURE })
        await this.#claim()
        return this.#settle({ kind: 'attempt-failed', error: FAILURE })
      case 'noticeOwed':
        return this.#settle({ kind: 'rejected', error: REJECTION }, { isNoticeOwed: true })
      case 'dead':
        // The row dies twice, so that it has a history.
        await this.#settle({ kind: 'rejected', error: REJECTION })
        await this.#redrive()
        await this.#claim()
        return this.#settle({ kind: 'rejected', error: REJECTION })
      case 'redriven':
        await this.#settle({ kind: 'rejected', error: REJECTION })
        return this.#redrive()
      case 'published':
        return this.#settle({ kind: 'published' })
      case 'archivable':
        return this.#settle({ kind: 'published' }, { isArchived: true })
    }
  }

  async #claim(): Promise<void> {
    const { rows } = await claimRows([await this.#read()], 2 * MINUTE, this.#apply)
    if (rows.length !== 1) throw new Error('The row could not be claimed')
  }

  /** Writes a delivery's outcome to the row. If the row dies, its notice is sent, unless `isNoticeOwed` is set. */
  async #settle(
    outcome: Outcome,
    { isArchived = false, isNoticeOwed = false }: { isArchived?: boolean; isNoticeOwed?: boolean } = {},
  ): Promise<void> {
    const [settlement] = settlements([await this.#read()], () => outcome, {
      now: this.#apply.clock.now(),
      random: this.#apply.random,
      retentionSeconds: 7 * DAY_SECONDS,
      isArchived,
      backoff: { base: MINUTE, cap: 15 * MINUTE },
    })
    if (settlement?.change === undefined) throw new Error(`\`${outcome.kind}\` does not change a row`)
    const [result] = await applyChanges([settlement.change], this.#apply)
    if (result?.kind !== 'done') throw new Error(`\`${outcome.kind}\` could not be written`)
    const death = deathOf(settlement)
    if (death === undefined || isNoticeOwed) return
    const { tableName } = this.#table
    await sendNotices([death], {
      ...this.#apply,
      queue: this.#queue(),
      tableName,
      telemetry: silentTelemetry,
    })
  }

  /** Passes the last notice to the redrive function, as if it came from the redrive queue. */
  async #redrive(): Promise<void> {
    const { tableName, keys } = this.#table
    const redrive = new Redrive({ ...this.#apply, telemetry: silentTelemetry, tableName, keys })
    const record = {
      messageId: '1',
      receiptHandle: '1',
      body: this.notices.at(-1) ?? '',
      attributes: {
        ApproximateReceiveCount: '1',
        SentTimestamp: '1',
        SenderId: 'AROAEXAMPLE:operator',
        ApproximateFirstReceiveTimestamp: '1',
      },
      messageAttributes: {},
      md5OfBody: '',
      eventSource: 'aws:sqs',
      eventSourceARN: 'arn:aws:sqs:us-east-1:111122223333:redrive-queue',
      awsRegion: 'us-east-1',
    }
    const context = { getRemainingTimeInMillis: () => MINUTE }
    const { batchItemFailures } = await redrive.handle({ Records: [record] }, context)
    if (batchItemFailures.length > 0) throw new Error('The notice could not be redriven')
  }

  async #read(): Promise<PendingRow> {
    const { rows } = await this.#apply.store.read([this.#key])
    const row = readRow(rows.get(keyText(this.#key)) ?? {}, this.#key)
    if (row === undefined) throw new Error('There is no such row')
    return row
  }

  /** Returns a queue that records messages in `notices` instead of sending them. */
  #queue(): DeadLetterQueue {
    const client = new SQSClient({
      region: 'us-east-1',
      credentials: { accessKeyId: 'recorder', secretAccessKey: 'recorder' },
    })
    client.middlewareStack.add(
      () => async (args) => {
        if ('MessageBody' in args.input) this.notices.push(String(args.input.MessageBody))
        return { output: { $metadata: {} }, response: {} }
      },
      { step: 'initialize' },
    )
    return new DeadLetterQueue({ client, queueUrl: 'https://sqs/dead-letters' })
  }
}
