import type { LocalCloud } from '../../../local/cloud/index.js'
import { HOUR, MINUTE } from '../../../local/cloud/time/clock.js'
import { ageText } from '../../commands/text.js'
import { ActionRefused, type ClockMove, type EventLine } from '../console-state.js'

/** The longest `sweeper.interval` is an hour, and the sweep itself needs a moment. */
const MAX_WAIT_FOR_SWEEP = HOUR + 2 * MINUTE

type Clock = Pick<LocalCloud['clock'], 'now' | 'advance' | 'skip'>
type AwaitedEvent = Pick<EventLine, 'type' | 'status' | 'dueAt' | 'errorCode'>

/**
 * Moves the local cloud's clock, and returns a one-line result. Distances are in milliseconds. Each move throws
 * `ActionRefused` while another one runs, unless both are advances. It throws `LocalCloudError` if the cloud stays busy
 * for a minute of real time.
 */
export class ClockMover {
  readonly #clock: Clock
  readonly #onChange: () => void
  #stopping = new AbortController()
  #move: ClockMove | null = null
  #left = 0
  #advancing = Promise.resolve('')

  constructor(clock: Clock, onChange: () => void) {
    this.#clock = clock
    this.#onChange = onChange
  }

  get move(): ClockMove | null {
    return this.#move
  }

  /** The time that `advance` still has to go. */
  get left(): number {
    return this.#left
  }

  /** A call during another advance adds to its distance. Both resolve when the clock stops. */
  async advance(distance: number): Promise<string> {
    if (this.#move !== null && this.#left > 0) {
      this.#left += distance
      this.#move = { ...this.#move, to: this.#move.to + distance }
      this.#onChange()
    } else this.#advancing = this.#run(distance, (signal) => this.#advanceByMinutes(distance, signal))
    const result = await this.#advancing
    return this.#stopping.signal.aborted ? result : `The clock was moved by ${distance / MINUTE} min.`
  }

  skip(distance: number): Promise<string> {
    return this.#run(distance, (signal) => this.#clock.skip(distance, signal))
  }

  /**
   * Skips to the time when a scheduled event is due, and then advances until the sweeper has sent it.
   *
   * @param read reads the event's row from the table
   * @throws ActionRefused unless the row ends up published, or the user has stopped the clock
   */
  async skipUntilSent(
    read: () => Promise<AwaitedEvent>,
    outage: { readonly isOn: boolean },
  ): Promise<string> {
    let event = await read()
    if (event.dueAt === null)
      throw new ActionRefused(`The clock was not moved. ${describeEvent(event, outage.isOn)}`)
    const distance = Math.max(0, Math.ceil(event.dueAt - this.#clock.now()))
    const moved = await this.#run(distance, async (signal) => {
      if (distance > 0) await this.#clock.skip(distance, signal)
      const limit = this.#clock.now() + MAX_WAIT_FOR_SWEEP
      event = await read()
      while (isWaiting(event) && !outage.isOn && !signal.aborted && this.#clock.now() < limit) {
        await this.#clock.advance(MINUTE)
        event = await read()
      }
    })
    if (this.#stopping.signal.aborted && isWaiting(event)) return `${moved} ${event.type} is still waiting.`
    const message = `${moved} ${describeEvent(event, outage.isOn)}`
    if (!isSent(event)) throw new ActionRefused(message)
    return message
  }

  /** Ends the current move after the step that is running. */
  stop(): void {
    this.#stopping.abort()
  }

  /** Goes one minute at a time, because `clock.advance` cannot be stopped. */
  async #advanceByMinutes(distance: number, signal: AbortSignal): Promise<void> {
    try {
      for (this.#left = distance; this.#left > 0 && !signal.aborted; this.#left -= MINUTE)
        await this.#clock.advance(MINUTE)
    } finally {
      this.#left = 0
    }
  }

  async #run(distance: number, move: (signal: AbortSignal) => Promise<void>): Promise<string> {
    // Each queued move would hold one of the browser's six connections, and leave none for the Stop button.
    if (this.#move !== null) throw new ActionRefused('The clock is already moving. Wait for it, or stop it.')
    const from = this.#clock.now()
    this.#stopping = new AbortController()
    this.#move = { from, to: from + distance }
    this.#onChange()
    try {
      await move(this.#stopping.signal)
    } finally {
      this.#move = null
      this.#onChange()
    }
    const passed = ageText(Math.round((this.#clock.now() - from) / 1_000))
    return `The clock was ${this.#stopping.signal.aborted ? 'stopped after' : 'moved by'} ${passed}.`
  }
}

function isWaiting({ status }: AwaitedEvent): boolean {
  return status === 'scheduled' || status === 'pending' || status === 'retrying'
}

function isSent({ status }: AwaitedEvent): boolean {
  return status === 'published' || status === 'archived'
}

function describeEvent(event: AwaitedEvent, isCut: boolean): string {
  const { type, status, errorCode } = event
  if (isSent(event)) return `${type} has been sent.`
  if (status === 'gone') return `The row of ${type} is gone: it was cancelled or deleted, or it has expired.`
  if (status === 'dead') return `${type} is a dead letter: ${errorCode ?? 'unknown reason'}.`
  if (status === 'unknown') return `The row of ${type} has an invalid status.`
  if (isCut)
    return `${type} is still waiting, and EventBridge is cut off. Restore it, then advance the clock.`
  return errorCode === null
    ? `${type} is still waiting. To check the sweeper, run \`npx serverless-outbox doctor --local\`.`
    : `${type} is still waiting. Its last try failed: ${errorCode}.`
}
