export interface LogBounds {
  readonly maxEntries: number
  readonly maxBytes: number
}

/**
 * Keeps only the newest entries, because a local cloud can run for days and one call's input can hold 4 MB. Entries are
 * never truncated. The newest entry is always kept, however large it is.
 */
export class BoundedLog<T> {
  readonly #bounds: LogBounds
  readonly #entries: T[] = []
  readonly #sizes: number[] = []
  #bytes = 0

  constructor(bounds: LogBounds) {
    this.#bounds = bounds
  }

  /** From the oldest to the newest. */
  get entries(): readonly T[] {
    return this.#entries
  }

  /** Returns the entries that were dropped to make room. */
  add(entry: T, bytes: number): readonly T[] {
    this.#entries.push(entry)
    this.#sizes.push(bytes)
    this.#bytes += bytes
    let dropped = 0
    while (this.#isOver(dropped)) {
      this.#bytes -= this.#sizes[dropped] ?? 0
      dropped += 1
    }
    this.#sizes.splice(0, dropped)
    return this.#entries.splice(0, dropped)
  }

  #isOver(dropped: number): boolean {
    const left = this.#entries.length - dropped
    return left > 1 && (left > this.#bounds.maxEntries || this.#bytes > this.#bounds.maxBytes)
  }
}

/** Deletes the oldest entries of a map, by insertion order, until at most `most` are left. */
export function dropOldest<Key>(entries: Map<Key, unknown>, most: number): void {
  for (const oldest of entries.keys()) {
    if (entries.size <= most) return
    entries.delete(oldest)
  }
}
