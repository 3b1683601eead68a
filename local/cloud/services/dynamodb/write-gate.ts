interface Waiting {
  readonly exclusive: boolean
  readonly enter: () => void
}

/** A first-come, first-served lock. Writes can run in parallel, or one piece of work can run alone. */
export class WriteGate {
  #writes = 0
  #finished = 0
  #isLocked = false
  readonly #waiting: Waiting[] = []

  /** How many writes have ended, including `exclusive` work. */
  get finishedWrites(): number {
    return this.#finished
  }

  /** Runs a write. It waits for any `exclusive` work that is running or was requested earlier. */
  async shared<T>(write: () => Promise<T>): Promise<T> {
    await this.#enter(false)
    try {
      return await write()
    } finally {
      this.#writes -= 1
      this.#finished += 1
      this.#admit()
    }
  }

  /** Runs work while all other writes wait. */
  async exclusive<T>(work: () => Promise<T>): Promise<T> {
    await this.#enter(true)
    try {
      return await work()
    } finally {
      this.#isLocked = false
      this.#finished += 1
      this.#admit()
    }
  }

  #enter(exclusive: boolean): Promise<void> {
    return new Promise((enter) => {
      this.#waiting.push({ exclusive, enter })
      this.#admit()
    })
  }

  /** Counts admitted callers immediately, although they resume in a later turn. */
  #admit(): void {
    for (;;) {
      const [next] = this.#waiting
      if (next === undefined || this.#isLocked || (next.exclusive && this.#writes > 0)) return
      this.#waiting.shift()
      if (next.exclusive) this.#isLocked = true
      else this.#writes += 1
      next.enter()
    }
  }
}
