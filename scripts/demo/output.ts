import pMap from 'p-map'

/** Reports progress on stderr. A terminal gets a live counter, and other outputs get one line per stage. */
export class Progress {
  /** Announces a step that takes a while. */
  begin(text: string): void {
    process.stderr.write(`${text} …\n`)
  }

  /** Prints the text as it is. */
  print(text: string): void {
    process.stderr.write(`${text}\n`)
  }

  printError(error: unknown): void {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`)
  }

  /** Runs `task` for 0 to `count - 1`, up to `concurrency` at a time, and returns the results in order. */
  async each<Result>(
    text: string,
    count: number,
    concurrency: number,
    task: (index: number) => Promise<Result>,
  ): Promise<Result[]> {
    if (count === 0) return []
    let done = 0
    const show = (): void => {
      if (process.stderr.isTTY)
        process.stderr.write(`\r${text} … ${done}/${count}${done === count ? '\n' : ''}`)
    }
    if (!process.stderr.isTTY) this.begin(`${text}: ${count}`)
    show()
    return pMap(
      Array.from({ length: count }, (_, index) => index),
      async (index) => {
        const result = await task(index)
        done += 1
        show()
        return result
      },
      { concurrency },
    )
  }
}

export interface DemoResult {
  readonly committed: number
  readonly published: number
  readonly consumed: number
  readonly duplicates: number
  /** Requests that a client sent again with the same idempotency key. */
  readonly repeated: number
  /** Repeats that the bus dropped. Always 0 on a classic bus. */
  readonly deduplicated: number
  readonly lost: number
  readonly phantom: number
  readonly altered: number
  readonly deadLettered: number
  /** Events that were committed while EventBridge was down. */
  readonly duringOutage: number
  /** Messages that were sent to the consumers' queues a second time. */
  readonly redelivered: number
  /** Shipped orders. Each was paid once. */
  readonly shipped: number
  /** Thank-you emails for payments. */
  readonly mailed: number
  /** Dead letters that were delivered after the repair. */
  readonly redriven: number
  /** Mails that went out after the mail service had been down for an hour. */
  readonly retried: number
  /** Mails that became a dead letter with its reason, and went out after a redrive. */
  readonly rejected: number
  /** From the commit to the consumer, milliseconds. */
  readonly latencyMs: { readonly p50: number; readonly p99: number }
}

const FIELDS: readonly (readonly [keyof Omit<DemoResult, 'latencyMs'>, string])[] = [
  ['committed', 'events confirmed to callers'],
  ['duringOutage', 'of them, while EventBridge was down'],
  ['published', 'of them, accepted by EventBridge'],
  ['consumed', 'of them, kept by audit'],
  ['repeated', 'requests sent again, still one order'],
  ['deduplicated', 'repeats that the bus dropped'],
  ['duplicates', 'events that arrived again'],
  ['redelivered', 'messages delivered to consumers again'],
  ['shipped', 'orders, still one per payment'],
  ['mailed', 'thank-you emails, still one per payment'],
  ['retried', 'of them, after an hour without the mail service'],
  ['rejected', 'of them, after a bad address and a redrive'],
  ['deadLettered', 'events that needed a repair'],
  ['redriven', 'of them, delivered after the repair'],
  ['phantom', 'arrived, but never committed'],
  ['altered', 'events whose bytes changed on the way'],
  ['lost', 'committed, but never arrived'],
]

/** Indents a notice's body, to set it apart from the sentence above it. */
export function deadLetterText(body: string): string {
  return `\n${body.replaceAll(/^/gm, '    ')}\n`
}

export function printTable(result: DemoResult): void {
  console.log("The demo also kept its own count, which includes audit's table:\n")
  for (const [name, meaning] of FIELDS)
    console.log(`  ${name.padEnd(13)}${String(result[name]).padStart(7)}   ${meaning}`)
  const { p50, p99 } = result.latencyMs
  console.log(
    `  ${'p50'.padEnd(13)}${String(p50).padStart(7)}   ms from the commit to the consumer, before the outage`,
  )
  console.log(
    `  ${'p99'.padEnd(13)}${String(p99).padStart(7)}   ms from the commit to the consumer, before the outage`,
  )
}

/** Uses the nearest-rank method. Returns 0 for an empty list. */
export function percentile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? 0
}
