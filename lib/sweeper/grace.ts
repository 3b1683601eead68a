import { GetEventSourceMappingCommand, type LambdaClient } from '@aws-sdk/client-lambda'
import { isMappingGone } from '../errors.js'
import type { Clock } from '../util/clock.js'

export interface GraceOptions {
  readonly mapping: RelayMapping
  readonly clock: Clock
  /** The grace period while the relay may still deliver, in milliseconds. */
  readonly grace: number
  /** How long an invocation of the relay can last. Milliseconds. */
  readonly relayTimeout: number
}

/** The grace period once the relay can no longer be running, in milliseconds. */
const SHORT_GRACE = 2 * 60_000

/**
 * Decides how old a new row must be before the sweeper may take it from the relay. This grace period gets shorter once
 * two checks, more than one relay timeout apart, have found the mapping stopped. The first check is only kept in
 * memory. A cold start forgets it, which just causes a delay.
 */
export class Grace {
  readonly #options: GraceOptions
  #sighting: { readonly at: number; readonly changedAt: number | undefined } | undefined

  constructor(options: GraceOptions) {
    this.#options = options
  }

  /**
   * Returns the current grace period, in milliseconds.
   *
   * @throws if the mapping cannot be read. The long grace then applies until the next check.
   */
  async current(): Promise<number> {
    const { mapping, clock, grace, relayTimeout } = this.#options
    let state: MappingState
    try {
      state = await mapping.state()
    } catch (error) {
      this.#sighting = undefined
      throw error
    }
    if (!state.isStopped) {
      this.#sighting = undefined
      return grace
    }
    const now = clock.now()
    // If the mapping changed since the last check, it may have been enabled in between, so start again.
    if (this.#sighting === undefined || this.#sighting.changedAt !== state.changedAt)
      this.#sighting = { at: now, changedAt: state.changedAt }
    return now - this.#sighting.at > relayTimeout ? Math.min(SHORT_GRACE, grace) : grace
  }
}

/** Whether events reach the relay. */
export interface MappingState {
  /** True if the mapping is disabled or does not exist, so that no events reach the relay. */
  readonly isStopped: boolean
  /** When the mapping last changed, in milliseconds since the epoch; unknown when it is absent. */
  readonly changedAt?: number
}

export interface RelayMapping {
  /** @throws any error that prevents reading the mapping's state */
  readonly state: () => Promise<MappingState>
}

export interface LambdaRelayMappingOptions {
  readonly client: LambdaClient
  /** The mapping's UUID. */
  readonly mappingId: string
}

/**
 * The event source mapping between the table's stream and the relay. It counts as enabled while it is Creating,
 * Enabling, Updating, Disabling or Deleting, because an invocation may still be running or may start.
 * https://docs.aws.amazon.com/lambda/latest/api/API_GetEventSourceMapping.html
 */
export class LambdaRelayMapping implements RelayMapping {
  readonly #options: LambdaRelayMappingOptions

  constructor(options: LambdaRelayMappingOptions) {
    this.#options = options
  }

  readonly state = async (): Promise<MappingState> => {
    const { client, mappingId } = this.#options
    try {
      const { State, LastModified } = await client.send(new GetEventSourceMappingCommand({ UUID: mappingId }))
      return { isStopped: State === 'Disabled', changedAt: LastModified?.getTime() }
    } catch (error) {
      // After any other error the relay may be running, and taking its rows would break their order.
      if (isMappingGone(error)) return { isStopped: true }
      throw error
    }
  }
}
