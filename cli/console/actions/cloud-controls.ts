import type { LocalCloud } from '../../../local/cloud/index.js'
import type { OutboxResources } from '../../commands/shared/aws/find-outbox.js'

/** Takes EventBridge down until it is restored. */
export class Outage {
  readonly #faults: Pick<LocalCloud['faults'], 'outage'>
  readonly #onChange: () => void
  #end: (() => void) | undefined

  constructor(faults: Pick<LocalCloud['faults'], 'outage'>, onChange: () => void) {
    this.#faults = faults
    this.#onChange = onChange
  }

  get isOn(): boolean {
    return this.#end !== undefined
  }

  begin(): string {
    this.#end ??= this.#faults.outage('events')
    this.#onChange()
    return 'EventBridge is cut off. New events wait in the table.'
  }

  end(): string {
    this.#end?.()
    this.#end = undefined
    this.#onChange()
    return 'EventBridge is back. The relay and the sweeper will send the waiting events.'
  }
}

/**
 * The AWS call at which the relay is killed. By then it has read its rows, and has either checked the bus or sent the
 * events. In the second case, they are sent again.
 */
const CRASH_AT_CALL = 2

/** Kills a relay in the middle of a batch. */
export class RelayKiller {
  readonly #cloud: Pick<LocalCloud, 'kill' | 'faults'>
  /** For each relay, a function that cancels its planned crash. Repeated clicks share one crash. */
  readonly #planned = new Map<string, () => void>()

  constructor(cloud: Pick<LocalCloud, 'kill' | 'faults'>) {
    this.#cloud = cloud
  }

  async kill({ relayFunctionName = '' }: OutboxResources, isAtWork: boolean): Promise<string> {
    await this.#cloud.kill(relayFunctionName)
    if (isAtWork) return 'The relay was killed in the middle of a batch. Lambda will retry that batch.'
    this.#planned.get(relayFunctionName)?.()
    const cancelCrash = this.#cloud.faults.crash(relayFunctionName, { call: CRASH_AT_CALL, when: 'after' })
    this.#planned.set(relayFunctionName, cancelCrash)
    return 'The relay was idle, so it will be killed during its next batch. Send something to see that.'
  }
}
