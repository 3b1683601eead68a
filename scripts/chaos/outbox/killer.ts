import { type ApiCall, ConnectionReset, type Interceptor, type LocalCloud } from 'serverless-outbox/local'
import { eventIdOf } from '../parse-calls.js'
import { FUNCTIONS } from '../stack.js'
import type { PlannedKill, Victim } from './plan.js'

interface Armed {
  readonly kill: PlannedKill
  /** How many more matching calls to let through before the kill. */
  skip: number
  rounds: number
}

/** After this many rounds without a hit, a kill targets any call, because the planned kind of call may never come. */
const PATIENCE = 2

/** Kills functions in the middle of a call, following the plan. Each function's kills happen one at a time. */
export class Killer {
  readonly #cloud: Pick<LocalCloud, 'kill'>
  readonly #onStruck: (kill: PlannedKill, call: ApiCall) => void
  readonly #victims: ReadonlyMap<string, Victim>
  readonly #armed = new Map<Victim, Armed>()
  readonly #striking = new Set<PlannedKill>()
  #waiting: readonly PlannedKill[] = []
  #struck = 0

  /** @param onStruck called just before the function is killed */
  constructor(
    cloud: Pick<LocalCloud, 'kill' | 'logicalId'>,
    onStruck: (kill: PlannedKill, call: ApiCall) => void,
  ) {
    this.#cloud = cloud
    this.#onStruck = onStruck
    const victims = ['relay', 'sweeper', 'redrive'] as const
    this.#victims = new Map(victims.map((victim) => [cloud.logicalId(FUNCTIONS[victim]), victim]))
  }

  /** How many kills have hit a call in flight. */
  get struck(): number {
    return this.#struck
  }

  /** How many kills are still pending. */
  get left(): number {
    return this.#waiting.length + this.#armed.size + this.#striking.size
  }

  /** How many kills are still pending for this function. */
  leftOf(victim: Victim): number {
    const waiting = [...this.#waiting, ...this.#striking].filter((kill) => kill.victim === victim)
    return waiting.length + (this.#armed.has(victim) ? 1 : 0)
  }

  release(kills: readonly PlannedKill[]): void {
    this.#waiting = [...this.#waiting, ...kills]
    this.#arm()
  }

  /** Counts a round for each armed kill. Pass `only` if just that function had a chance to run. */
  endRound(only?: Victim): void {
    for (const [victim, armed] of this.#armed) {
      if (only !== undefined && victim !== only) continue
      armed.rounds += 1
      if (armed.rounds > PATIENCE) this.#aim({ ...armed.kill, victim, aim: 'any', skip: 0 })
    }
  }

  /** Moves a function's remaining kills to another function, because it will get no more work. */
  spare(victim: Victim, instead: Victim): void {
    const armed = this.#armed.get(victim)
    this.#armed.delete(victim)
    const all = armed === undefined ? this.#waiting : [armed.kill, ...this.#waiting]
    this.#waiting = all.map((kill) => (kill.victim === victim ? { ...kill, victim: instead } : kill))
    this.#arm()
  }

  readonly interceptor: Interceptor = async (call, next) => {
    const kill = this.#kill(call)
    if (kill === undefined) return next()
    this.#striking.add(kill)
    try {
      if (kill.when === 'after') await next()
    } catch (error) {
      // The caller gave up, so the call is no longer in flight. The kill goes back into the queue.
      this.#striking.delete(kill)
      this.#waiting = [kill, ...this.#waiting]
      this.#arm()
      throw error
    }
    this.#striking.delete(kill)
    this.#struck += 1
    this.#onStruck(kill, call)
    await this.#cloud.kill(FUNCTIONS[kill.victim], call.caller.environmentId)
    throw new ConnectionReset()
  }

  /** Returns the kill that hits this call, if any, and arms the next one immediately. */
  #kill(call: ApiCall): PlannedKill | undefined {
    const victim = this.#victims.get(call.caller.name)
    const armed = victim === undefined ? undefined : this.#armed.get(victim)
    if (victim === undefined || armed === undefined) return undefined
    if (armed.kill.aim === 'effect' && !hasEffect(call)) return undefined
    if (armed.skip > 0) {
      armed.skip -= 1
      return undefined
    }
    this.#armed.delete(victim)
    this.#arm()
    return armed.kill
  }

  #arm(): void {
    this.#waiting = this.#waiting.filter((kill) => {
      if (this.#armed.has(kill.victim)) return true
      this.#aim(kill)
      return false
    })
  }

  #aim(kill: PlannedKill): void {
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
