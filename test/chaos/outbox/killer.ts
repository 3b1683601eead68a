import { type ApiCall, ConnectionReset, type Interceptor, type LocalCloud } from 'serverless-outbox/local'
import { eventIdOf } from '../parse-calls.js'
import { FUNCTIONS } from '../stack.js'
import type { PlannedKill, Victim } from './plan.js'

/** The next kill of a function, which is waiting for a matching call. */
interface Armed {
  readonly kill: PlannedKill
  /** How many more matching calls to skip before the kill. */
  skip: number
  rounds: number
}

/** After this many rounds without a hit, a kill targets any call, because the planned kind of call may never come. */
const MAX_ROUNDS_WITHOUT_HIT = 2

/** Kills functions in the middle of a call, following the plan. Each function's kills happen one at a time. */
export class Killer {
  readonly #cloud: Pick<LocalCloud, 'kill'>
  readonly #onHit: (kill: PlannedKill, call: ApiCall) => void
  readonly #victims: ReadonlyMap<string, Victim>
  readonly #armed = new Map<Victim, Armed>()
  readonly #inProgress = new Set<PlannedKill>()
  #waiting: readonly PlannedKill[] = []
  #hits = 0

  /** @param onHit called just before the function is killed */
  constructor(
    cloud: Pick<LocalCloud, 'kill' | 'logicalId'>,
    onHit: (kill: PlannedKill, call: ApiCall) => void,
  ) {
    this.#cloud = cloud
    this.#onHit = onHit
    const victims = ['relay', 'sweeper', 'redrive'] as const
    this.#victims = new Map(victims.map((victim) => [cloud.logicalId(FUNCTIONS[victim]), victim]))
  }

  /** How many kills have hit a call in flight. */
  get hits(): number {
    return this.#hits
  }

  /** How many kills are still pending. */
  get left(): number {
    return this.#waiting.length + this.#armed.size + this.#inProgress.size
  }

  /** How many kills are still pending for this function. */
  leftOf(victim: Victim): number {
    const waiting = [...this.#waiting, ...this.#inProgress].filter((kill) => kill.victim === victim)
    return waiting.length + (this.#armed.has(victim) ? 1 : 0)
  }

  /** Queues the kills behind those that are still pending. */
  schedule(kills: readonly PlannedKill[]): void {
    this.#waiting = [...this.#waiting, ...kills]
    this.#armNext()
  }

  /** Counts a round for each armed kill. Pass `only` if just that function had a chance to run. */
  endRound(only?: Victim): void {
    for (const [victim, armed] of this.#armed) {
      if (only !== undefined && victim !== only) continue
      armed.rounds += 1
      if (armed.rounds > MAX_ROUNDS_WITHOUT_HIT) this.#arm({ ...armed.kill, victim, aim: 'any', skip: 0 })
    }
  }

  /** Moves a function's remaining kills to another function, because it will get no more work. */
  reassign(victim: Victim, instead: Victim): void {
    const armed = this.#armed.get(victim)
    this.#armed.delete(victim)
    const all = armed === undefined ? this.#waiting : [armed.kill, ...this.#waiting]
    this.#waiting = all.map((kill) => (kill.victim === victim ? { ...kill, victim: instead } : kill))
    this.#armNext()
  }

  readonly interceptor: Interceptor = async (call, next) => {
    const kill = this.#takeKill(call)
    if (kill === undefined) return next()
    this.#inProgress.add(kill)
    try {
      if (kill.when === 'after') await next()
    } catch (error) {
      // The caller gave up, so the call is no longer in flight. The kill goes back into the queue.
      this.#inProgress.delete(kill)
      this.#waiting = [kill, ...this.#waiting]
      this.#armNext()
      throw error
    }
    this.#inProgress.delete(kill)
    this.#hits += 1
    this.#onHit(kill, call)
    await this.#cloud.kill(FUNCTIONS[kill.victim], call.caller.environmentId)
    throw new ConnectionReset()
  }

  /** Returns the kill that hits this call, if any, and arms the next one immediately. */
  #takeKill(call: ApiCall): PlannedKill | undefined {
    const victim = this.#victims.get(call.caller.name)
    const armed = victim === undefined ? undefined : this.#armed.get(victim)
    if (victim === undefined || armed === undefined) return undefined
    if (armed.kill.aim === 'effect' && !hasEffect(call)) return undefined
    if (armed.skip > 0) {
      armed.skip -= 1
      return undefined
    }
    this.#armed.delete(victim)
    this.#armNext()
    return armed.kill
  }

  #armNext(): void {
    this.#waiting = this.#waiting.filter((kill) => {
      if (this.#armed.has(kill.victim)) return true
      this.#arm(kill)
      return false
    })
  }

  #arm(kill: PlannedKill): void {
    this.#armed.set(kill.victim, { kill, skip: kill.skip, rounds: 0 })
  }
}

/** Whether the call changes something. A crash between such calls could lose or duplicate an event. */
function hasEffect({ operation, input }: ApiCall): boolean {
  if (operation !== 'PutEvents')
    return ['BatchExecuteStatement', 'UpdateItem', 'SendMessage'].includes(operation)
  const entries = input['Entries'] as readonly { readonly Detail?: string }[]
  // Heartbeats don't count as events.
  return entries.some(({ Detail: detail = '' }) => eventIdOf(detail) !== undefined)
}
