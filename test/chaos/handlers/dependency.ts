import type { Interceptor } from 'serverless-outbox/local'
import { answerHandler } from '../consumers.js'
import type { Answer } from '../protocol.js'

/** How a handler behaves for one event. After that, it succeeds. */
interface Behaviour {
  readonly answer: Answer
  /** A number of tries, or until `repair` is called, or for the whole run. */
  readonly lasts: number | 'untilRepair' | 'forever'
}

const SUCCEEDS: Behaviour = { answer: 'ok', lasts: 0 }

/** Behaviours are drawn without replacement, so that even a short run has each of them. */
const BEHAVIOURS: readonly Behaviour[] = [
  { answer: 'fail', lasts: 1 },
  { answer: 'fail', lasts: 1 },
  { answer: 'fail', lasts: 3 },
  { answer: 'later', lasts: 1 },
  { answer: 'hang', lasts: 1 },
  { answer: 'hang', lasts: 2 },
  { answer: 'crash', lasts: 1 },
  { answer: 'fail', lasts: 'untilRepair' },
  { answer: 'reject', lasts: 'untilRepair' },
  { answer: 'reject', lasts: 'untilRepair' },
  { answer: 'reject', lasts: 'forever' },
  ...Array.from({ length: 19 }, () => SUCCEEDS),
]

/** A fake service that one consumer's handler calls. Its responses make the handler fail, hang and crash. */
export class Dependency {
  /** How often the handler got each answer. */
  readonly answers: Record<Answer, number> = { ok: 0, fail: 0, later: 0, reject: 0, hang: 0, crash: 0 }
  readonly interceptor: Interceptor
  readonly #random: () => number
  readonly #behaviours = new Map<string, Behaviour>()
  #undrawn: Behaviour[]
  #isRecovered = false

  /**
   * @param caller the logical ID of the handler's function
   * @param crashesInALoop makes the first event crash until SQS moves it, which leaves a dead letter without a reason
   */
  constructor(caller: string, random: () => number, crashesInALoop: boolean) {
    this.interceptor = answerHandler(caller, (eventId) => {
      const answer = this.#answer(eventId)
      this.answers[answer] += 1
      return answer
    })
    this.#random = random
    this.#undrawn = crashesInALoop ? [{ answer: 'crash', lasts: 'untilRepair' }] : []
  }

  /** The events that the handler never accepts. */
  get alwaysFailing(): ReadonlySet<string> {
    return new Set([...this.#behaviours].flatMap(([id, { lasts }]) => (lasts === 'forever' ? [id] : [])))
  }

  repair(): void {
    for (const [eventId, { lasts }] of this.#behaviours)
      if (lasts === 'untilRepair') this.#behaviours.set(eventId, SUCCEEDS)
  }

  /** From now on, only the events in `alwaysFailing` fail. */
  recover(): void {
    this.#isRecovered = true
  }

  #answer(eventId: string): Answer {
    const behaviour = this.#behaviours.get(eventId) ?? (this.#isRecovered ? SUCCEEDS : this.#draw())
    const { answer, lasts } = behaviour
    this.#behaviours.set(
      eventId,
      typeof lasts === 'number' ? { answer, lasts: Math.max(0, lasts - 1) } : behaviour,
    )
    return lasts === 0 || (this.#isRecovered && lasts !== 'forever') ? 'ok' : answer
  }

  #draw(): Behaviour {
    if (this.#undrawn.length === 0) this.#undrawn = [...BEHAVIOURS]
    return this.#undrawn.splice(Math.floor(this.#random() * this.#undrawn.length), 1)[0] ?? SUCCEEDS
  }
}
