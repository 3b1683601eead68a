/** AWS calls, and the DynamoDB capacity that they consumed. */
export interface Consumption {
  /** Keyed by operation, such as `PutEvents`. */
  readonly calls: Readonly<Record<string, number>>
  readonly readUnits: number
  readonly writeUnits: number
}

/** Counts calls, and the capacity units that they consumed. */
export class Meter {
  readonly #calls = new Map<string, number>()
  #readUnits = 0
  #writeUnits = 0

  /** @param operation such as `PutEvents` */
  addCall(operation: string): void {
    this.#calls.set(operation, (this.#calls.get(operation) ?? 0) + 1)
  }

  addCapacity({ readUnits, writeUnits }: { readonly readUnits: number; readonly writeUnits: number }): void {
    this.#readUnits += readUnits
    this.#writeUnits += writeUnits
  }

  /** Returns the totals so far. */
  read(): Consumption {
    return {
      calls: Object.fromEntries(this.#calls),
      readUnits: this.#readUnits,
      writeUnits: this.#writeUnits,
    }
  }
}

/** The consumption between two meter readings, divided by the number of events. */
export function consumedBetween(before: Consumption, after: Consumption, events: number): Consumption {
  const calls = Object.entries(after.calls)
    .map(([operation, count]) => [operation, (count - (before.calls[operation] ?? 0)) / events] as const)
    .filter(([, count]) => count > 0)
  return {
    calls: Object.fromEntries(calls),
    readUnits: (after.readUnits - before.readUnits) / events,
    writeUnits: (after.writeUnits - before.writeUnits) / events,
  }
}

/** The total number of calls, across all operations. */
export function totalCalls({ calls }: Consumption): number {
  return Object.values(calls).reduce((sum, count) => sum + count, 0)
}
