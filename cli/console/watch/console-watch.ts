import { asRecord, parseJson } from '../../../local/cloud/core/json.js'
import type { LocalCloud, StandInDelivery } from '../../../local/cloud/index.js'
import type { AwsClients } from '../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../commands/shared/aws/find-outbox.js'
import type { DeliveryLine, EventLine, OutboxState } from '../console-state.js'
import { EventIds } from './event-ids.js'
import { constructPaths, type PathOf } from './find-lanes.js'
import { eventLine, Journeys } from './journeys.js'
import { MessageTrail } from './message-trail.js'
import { relayRecordAge } from './relay-batches.js'
import { FunctionCounts } from './resource-counts.js'
import { WatchedBus } from './watched-bus.js'
import { WatchedOutbox } from './watched-outbox.js'

/** The most events that the page lists. */
const MAX_LINES = 50
/** The whole state is sent after each change, so it holds only a few deliveries, and only the start of each. */
const MAX_DELIVERIES = 20
const MAX_INPUT_CHARACTERS = 2_000

export interface Watched {
  readonly outboxes: readonly OutboxState[]
  readonly events: readonly EventLine[]
  readonly standInDeliveries: readonly DeliveryLine[]
}

/** Follows all outboxes of an app from now on. */
export class ConsoleWatch {
  readonly journeys: Journeys = new Journeys()
  outboxes: readonly WatchedOutbox[] = []
  #buses: readonly WatchedBus[] = []
  #deliveries: readonly DeliveryLine[] = []
  readonly #cloud: LocalCloud
  readonly #clients: AwsClients
  readonly #functions = new FunctionCounts()
  readonly #ids = new EventIds()
  readonly #trail = new MessageTrail(this.#ids, {
    onReceived: (eventId, queueUrl, times) => {
      for (const bus of this.#buses) bus.onReceived(eventId, queueUrl, times)
    },
  })
  readonly #unlisten: () => void
  #pathOf: PathOf = (name) => name

  /** @param onChange called for each change, which can be many times per second */
  constructor(cloud: LocalCloud, clients: AwsClients, onChange: () => void) {
    this.#cloud = cloud
    this.#clients = clients
    const removeTrail = cloud.intercept(this.#trail.interceptor)
    const unlisten = cloud.listen({
      onCall: (call) => {
        const concerned = [...this.#buses, ...this.outboxes].filter((watched) => watched.onCall(call))
        if (concerned.length > 0) onChange()
      },
      onEvent: (event) => {
        for (const bus of this.#buses) bus.onEvent(event)
        onChange()
      },
      onDeduplicated: (event) => {
        for (const bus of this.#buses) bus.onDeduplicated(event)
        onChange()
      },
      onStandInDelivery: (delivery) => {
        const line = deliveryLine(delivery, (this.#deliveries[0]?.number ?? 0) + 1)
        this.#deliveries = [line, ...this.#deliveries].slice(0, MAX_DELIVERIES)
        onChange()
      },
      onInvocation: (change) => {
        this.#functions.onInvocation(change)
        for (const watched of [...this.#buses, ...this.outboxes]) watched.onInvocation(change)
        onChange()
      },
      onLogLine: (line) => {
        for (const bus of this.#buses) bus.onLogLine(line)
      },
      onMetric: (datum) => {
        for (const bus of this.#buses) bus.onMetric(datum)
      },
    })
    this.#unlisten = () => {
      unlisten()
      removeTrail()
    }
  }

  /**
   * Follows these outboxes from now on. Buses, consumers and outboxes that it already knows keep their counts.
   * @throws the SDK's error
   */
  async follow(found: readonly OutboxResources[]): Promise<void> {
    this.#pathOf = constructPaths(this.#cloud)
    const options = {
      clients: this.#clients,
      cloud: this.#cloud,
      functions: this.#functions,
      journeys: this.journeys,
      ids: this.#ids,
      trail: this.#trail,
      pathOf: (name: string) => this.#pathOf(name),
    }
    const arns = [...new Set(found.map(({ eventBusArn = '' }) => eventBusArn))]
    const recordAges = await Promise.all(found.map((outbox) => relayRecordAge(this.#clients, outbox)))
    this.#buses = await Promise.all(
      arns.map(
        (bus) =>
          this.#buses.find(({ arn }) => arn === bus)?.updateLanes() ?? WatchedBus.of({ ...options, bus }),
      ),
    )
    this.outboxes = found.flatMap((outbox, place) => {
      const bus = this.#buses[arns.indexOf(outbox.eventBusArn ?? '')]
      const recordAge = recordAges[place]
      const previous = this.outboxes.find(
        ({ outbox: { name, tableName } }) => name === outbox.name && tableName === outbox.tableName,
      )
      return bus === undefined || recordAge === undefined
        ? []
        : [new WatchedOutbox({ ...options, outbox, bus, recordAge }, previous)]
    })
  }

  stop(): void {
    this.#unlisten()
  }

  /** Reads what changed. @throws CliError, the SDK's error */
  async refresh(): Promise<void> {
    await Promise.all([...this.#buses, ...this.outboxes].map((watched) => watched.refresh()))
  }

  state(): Watched {
    return {
      outboxes: this.outboxes.map((outbox) => outbox.state()),
      standInDeliveries: this.#deliveries,
      events: this.journeys
        .newest(MAX_LINES)
        .flatMap((journey) =>
          journey.row === undefined ? [] : [eventLine(journey.row, journey.outbox ?? '', journey)],
        ),
    }
  }
}

function deliveryLine({ targetArn, input, at }: StandInDelivery, number: number): DeliveryLine {
  const type = asRecord(parseJson(input))['detail-type']
  return {
    number,
    at: at.getTime(),
    target: targetArn.replace(/^arn:[^:]*:([^:]*):[^:]*:[^:]*:/, '$1:'),
    type: typeof type === 'string' ? type : null,
    input: input.length > MAX_INPUT_CHARACTERS ? `${input.slice(0, MAX_INPUT_CHARACTERS)} …` : input,
  }
}
