import { parseJson } from '../../lib/util/json.js'
import type { LocalCloud } from '../../local/cloud/index.js'
import type { AwsClients } from '../commands/shared/aws/clients.js'
import { deathInMessage, deathText } from '../commands/shared/rows/notices.js'
import { readItem } from '../commands/shared/rows/read-rows.js'
import { type SelectedRow, selectedRow } from '../commands/shared/rows/row-summary.js'
import { type ShownEvent, shownEvent } from '../commands/show/show.js'
import type { EventLine, FlowEvent, OpenedEvent } from './console-state.js'
import { buildFlow } from './flow.js'
import { similarityKey } from './similar-events.js'
import type { ConsoleWatch } from './watch/console-watch.js'
import { readLinks } from './watch/event-ids.js'
import { eventLine, type Journey, statusWithoutRow } from './watch/journeys.js'
import type { WatchedOutbox } from './watch/watched-outbox.js'

interface FoundEvent {
  readonly row: SelectedRow
  readonly watched: WatchedOutbox
}

interface EventReaderOptions {
  readonly clients: AwsClients
  readonly watch: ConsoleWatch
  readonly peekQueues: LocalCloud['peekQueues']
  readonly isRepairable: (eventId: string) => boolean
}

/** Reads an event's row and notice when the user opens it. */
export class EventReader {
  readonly #options: EventReaderOptions

  constructor(options: EventReaderOptions) {
    this.#options = options
  }

  /** Searches the newest events, and all events that are waiting or dead. */
  find(eventId: string): FoundEvent | undefined {
    const { journeys, outboxes } = this.#options.watch
    const journey = journeys.find(eventId)
    for (const watched of outboxes) {
      const row = journey?.outbox === watched.outbox.name ? journey.row : watched.open.find(eventId)
      if (row !== undefined) return { row, watched }
    }
    return undefined
  }

  /** Returns undefined for an unknown event. @throws the SDK's error */
  async open(eventId: string, isFolded = false): Promise<OpenedEvent | undefined> {
    const found = this.find(eventId)
    if (found === undefined) return undefined
    const { clients, watch, isRepairable } = this.#options
    const { row, watched } = found
    const { outbox } = watched
    const journey = watch.journeys.find(eventId)
    const item = await readItem(clients, outbox, row.key)
    const shown = item === undefined ? undefined : shownEvent(row.key, item, outbox, await clients.region())
    // A dead or waiting event can be opened even if its journey is forgotten.
    const opened = { ...journey, ...readLinks(eventId, shown?.detail), eventId, row, outbox: outbox.name }
    return {
      line: eventLine(row, outbox.name, journey),
      correlationId: opened.correlationId ?? null,
      flow: buildFlow(
        watch.journeys.withRows(),
        opened,
        (event) => flowEvent(event.row, event.outbox, watch.journeys.find(event.eventId)),
        isFolded ? similarityKey : () => undefined,
      ),
      journey: [...(journey?.steps ?? [])].sort((a, b) => a.at - b.at),
      row: shown === undefined ? [] : members(shown, watched.tooOld()(row)),
      detail: pretty(shown?.detail ?? null),
      notice: shown?.status === 'DEAD' ? await this.#notice(found) : null,
      isRepairable: isRepairable(eventId),
    }
  }

  /** Reads the row from the table, because the watched copy can be a moment behind. @throws the SDK's error */
  async readLine({ row, watched: { outbox } }: FoundEvent): Promise<EventLine> {
    const item = await readItem(this.#options.clients, outbox, row.key)
    const current = item && selectedRow(row.key, item)
    const journey = this.#options.watch.journeys.find(row.identity.eventId)
    return current === undefined
      ? { ...eventLine(row, outbox.name), status: statusWithoutRow(journey), dueAt: null }
      : eventLine(current, outbox.name)
  }

  /** Only peeks, because the page asks after each change, and a receive would hide messages from other readers. */
  async #notice({ row: { key, diedAt }, watched: { outbox } }: FoundEvent): Promise<string | null> {
    if (diedAt === undefined || outbox.deadLetterQueueUrl === undefined) return null
    const [messages = []] = await this.#options.peekQueues([outbox.deadLetterQueueUrl])
    const wanted = deathText({ key, diedAt })
    const notice = messages.find(({ body }) => {
      const death = deathInMessage(body, outbox)
      return death !== undefined && deathText(death) === wanted
    })
    return notice?.body ?? null
  }
}

function flowEvent(row: SelectedRow, outbox: string, journey: Journey | undefined): FlowEvent {
  const line = eventLine(row, outbox, journey)
  return {
    ...line,
    writer: journey?.writer ?? null,
    isUnmatched: journey?.isUnmatched === true,
    consumers: line.consumers.map((handling) => ({
      ...handling,
      writes: journey?.handlings.get(handling.consumer)?.writes ?? [],
      omitsWrites: journey?.handlings.get(handling.consumer)?.omitsWrites === true,
    })),
  }
}

/** The row's fields, by name. Missing ones are left out. */
function members(
  { detail: _, row, next, outbox: __, ...others }: ShownEvent,
  isTooOld: boolean,
): OpenedEvent['row'] {
  const who = isTooOld ? 'too old for the relay; the sweeper takes it over' : next.who
  const fields = { ...others, next: [who, next.at ?? []].flat().join(' '), ...row }
  return Object.entries(fields).flatMap(([name, value]) =>
    value === null || value === undefined || value === 0 ? [] : [[name, String(value)] as const],
  )
}

function pretty(detail: string | null): string | null {
  const value = parseJson(detail ?? undefined)
  return value === undefined ? detail : JSON.stringify(value, undefined, 2)
}
