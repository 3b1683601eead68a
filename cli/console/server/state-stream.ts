import type { IncomingMessage, ServerResponse } from 'node:http'

/**
 * Server-Sent Events. A listener gets the newest state immediately, then each new one. A slow page skips states instead
 * of queueing them, but always gets the last one.
 * https://html.spec.whatwg.org/multipage/server-sent-events.html
 */
export class StateStream {
  readonly #listeners = new Set<ServerResponse>()
  /** Listeners that have not read their last state yet. */
  readonly #busy = new Set<ServerResponse>()
  readonly #latest: () => string

  /** @param latest the newest state, in one line */
  constructor(latest: () => string) {
    this.#latest = latest
  }

  get listeners(): number {
    return this.#listeners.size
  }

  add(request: IncomingMessage, response: ServerResponse): void {
    response.writeHead(200, { 'content-type': 'text/event-stream' })
    this.#listeners.add(response)
    request.socket.setNoDelay()
    response.on('close', () => {
      this.#listeners.delete(response)
      this.#busy.delete(response)
    })
    this.#send(response)
  }

  /** Sends the newest state to every listener that is not busy. */
  publish(): void {
    for (const response of this.#listeners) if (!this.#busy.has(response)) this.#send(response)
  }

  #send(response: ServerResponse): void {
    const sent = this.#latest()
    // There is no state yet. The listener gets the first one as soon as it is built.
    if (sent === '') return
    if (response.write(`data: ${sent}\n\n`)) return
    this.#busy.add(response)
    response.once('drain', () => {
      this.#busy.delete(response)
      if (this.#latest() !== sent) this.#send(response)
    })
  }
}

/** The minimum time between states, in milliseconds. Faster updates would not be visible. */
const MIN_PAUSE = 200
/** Pause for this multiple of the time that a state took to build, so that watching does not slow down the app. */
const PAUSE_FACTOR = 4

interface LiveStateOptions {
  /** Builds the state. */
  readonly read: () => Promise<unknown>
  /** Called whenever the state differs from the previous one. */
  readonly onState: () => void
  readonly onError: (error: unknown) => void
}

/** Rebuilds the state soon after a change. Only one build runs at a time, however many changes there are. */
export class LiveState {
  readonly #options: LiveStateOptions
  #timer: NodeJS.Timeout | undefined
  #pause = MIN_PAUSE
  #isChanged = false
  #isReading = false
  #isStopped = false
  #text = ''

  constructor(options: LiveStateOptions) {
    this.#options = options
  }

  /** The newest state as JSON. Empty until the first one is built. */
  get text(): string {
    return this.#text
  }

  readonly changed = (): void => {
    this.#isChanged = true
    if (this.#isReading || this.#isStopped) return
    this.#timer ??= setTimeout(() => void this.#make(), this.#pause)
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
  }

  async #make(): Promise<void> {
    this.#timer = undefined
    this.#isChanged = false
    this.#isReading = true
    const begin = performance.now()
    try {
      const text = JSON.stringify(await this.#options.read())
      if (text !== this.#text && !this.#isStopped) {
        this.#text = text
        this.#options.onState()
      }
    } catch (error) {
      // A read that was running when we stopped is expected to fail.
      if (!this.#isStopped) this.#options.onError(error)
    }
    this.#isReading = false
    this.#pause = Math.max(MIN_PAUSE, PAUSE_FACTOR * (performance.now() - begin))
    if (this.#isChanged) this.changed()
  }
}
