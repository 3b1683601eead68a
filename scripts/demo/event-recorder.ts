import type { Ledger, LocalCloud, RecordedCall } from 'serverless-outbox/local'
import { type DemoResult, percentile } from './output.js'

/** The results that the demo's stages measure themselves. */
type Stages = Pick<
  DemoResult,
  | 'deduplicated'
  | 'duringOutage'
  | 'repeated'
  | 'latencyMs'
  | 'redriven'
  | 'redelivered'
  | 'shipped'
  | 'mailed'
  | 'retried'
  | 'rejected'
>

type Json = Readonly<Record<string, unknown>>

/** Watches the gateway's calls to record when each event was committed, and when the audit consumer handled it. */
export class EventRecorder {
  readonly #deadLetterQueueUrl: string
  readonly #committedAt: Map<string, number> = new Map()
  readonly #consumedAt: Map<string, number> = new Map()
  readonly #published: Set<string> = new Set()
  readonly #deadLetters: Set<string> = new Set()
  #onConsumed: () => void = () => undefined

  constructor(cloud: LocalCloud, deadLetterQueueUrl: string) {
    this.#deadLetterQueueUrl = deadLetterQueueUrl
    cloud.listen({
      onCall: (call) => this.#onCall(call),
      onEvent: ({ detailText }) => {
        const { metadata } = JSON.parse(detailText) as { metadata?: { eventId?: string } }
        if (metadata?.eventId !== undefined) this.#published.add(metadata.eventId)
      },
    })
  }

  /** Waits until the audit consumer has handled every committed event. @throws Error after `timeoutMs` */
  async waitForAll(ledger: Ledger, { timeoutMs }: { readonly timeoutMs: number }): Promise<void> {
    await ledger.complete({ timeoutMs })
    await new Promise<void>((resolve, reject) => {
      const timer = setTimeout(
        () => reject(new Error(`Audit handled only ${this.#consumedAt.size} events within ${timeoutMs} ms`)),
        timeoutMs,
      )
      this.#onConsumed = () => {
        if (this.#consumedAt.size < ledger.balance().acknowledged) return
        clearTimeout(timer)
        resolve()
      }
      this.#onConsumed()
    })
  }

  /** The time from commit to consumer, for the events handled so far. */
  latency(): DemoResult['latencyMs'] {
    const delays = [...this.#consumedAt].flatMap(([eventId, at]) => {
      const committedAt = this.#committedAt.get(eventId)
      return committedAt === undefined ? [] : [at - committedAt]
    })
    return { p50: percentile(delays, 0.5), p99: percentile(delays, 0.99) }
  }

  /** @param consumed how many events are in the audit consumer's own table */
  result(ledger: Ledger, consumed: number, stages: Stages): DemoResult {
    const { acknowledged, lost, duplicates, phantom, altered } = ledger.balance()
    return {
      committed: acknowledged,
      published: this.#published.size,
      consumed,
      duplicates,
      lost: lost.length,
      phantom: phantom.length,
      altered: altered.length,
      deadLettered: this.#deadLetters.size,
      ...stages,
    }
  }

  #onCall({ operation, input, errorCode, caller }: RecordedCall): void {
    if (errorCode !== undefined) return
    const now = Date.now()
    if (operation === 'TransactWriteItems') {
      for (const { Put } of input['TransactItems'] as { Put?: { Item: Record<string, { S?: string }> } }[]) {
        const eventId = Put?.Item['sk']?.S
        if (Put?.Item['pk']?.S?.startsWith('OUTBOX#') && eventId !== undefined)
          this.#committedAt.set(eventId, now)
      }
    }
    if (operation === 'UpdateItem' && caller.kind === 'function') {
      const key = (input['Key'] as Json | undefined)?.['pk'] as { S?: string } | undefined
      const eventId = key?.S?.startsWith('EVENT#') ? key.S.slice('EVENT#'.length) : undefined
      if (eventId === undefined || this.#consumedAt.has(eventId)) return
      this.#consumedAt.set(eventId, now)
      this.#onConsumed()
    }
    if (operation === 'SendMessage' && input['QueueUrl'] === this.#deadLetterQueueUrl)
      this.#deadLetters.add(String(input['MessageBody']))
  }
}
