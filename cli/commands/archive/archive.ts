import type { S3Client } from '@aws-sdk/client-s3'
import type { ArchivedEvent } from '../../../lib/archive/archived-event.js'
import {
  type ArchiveObject,
  type ArchivePlace,
  archiveObjects,
  type TimeRange,
} from '../../../lib/archive/read-archive.js'
import { ArchiveSource } from '../../replay/archive-source.js'
import { matchesFilters } from '../../replay/filters.js'
import { ReplayError } from '../../replay/replay-plan.js'
import { filtersOf } from '../filter-options.js'
import type { Feedback, Query } from '../operation.js'
import {
  archiveBucket,
  archiveClient,
  explainArchiveError,
  malformedLine,
  warnOfUnread,
} from '../shared/aws/archive.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { filterHints, isFiltered, noMatchLine, unmatchedTypeHints } from '../shared/selection/no-match.js'
import { plural } from '../text.js'
import type { ArchiveOptions, CatOptions } from './options.js'

export interface ArchiveListing {
  readonly outbox: string
  readonly bucket: string
  readonly objects: readonly ArchiveObject[]
  readonly bytes: number
}

export function listObjects(
  clients: AwsClients,
  outbox: OutboxResources,
  options: ArchiveOptions & TimeRange,
): Query<ArchiveListing> {
  return archiveQuery<ArchiveListing>(clients, outbox, options, async (client, place) => {
    const objects: ArchiveObject[] = []
    for await (const object of archiveObjects(client, place, options)) objects.push(object)
    const bytes = objects.reduce((sum, object) => sum + object.bytes, 0)
    return { outbox: place.outboxName, bucket: place.bucket, objects, bytes }
  })
}

interface EventsRead {
  /** The types of the selected events. */
  readonly types: ReadonlySet<string>
  /** How many events did not match. */
  readonly others: number
  readonly isStopped: boolean
}

const NONE_ARCHIVED: string =
  "No archived events in this range. An event moves to the archive only after the outbox's `retention`."

/** Hands over each selected event as it is read, because an archive need not fit into memory. */
export function readEvents(
  clients: AwsClients,
  outbox: OutboxResources,
  options: CatOptions,
  onEvent: (event: ArchivedEvent) => void,
): Query<EventsRead> {
  const filters = filtersOf(options)
  return {
    ...archiveQuery(clients, outbox, options, async (client, place, { note, isInterrupted }) => {
      const source = new ArchiveSource({ client, ...place, since: filters.since, until: filters.until })
      const types = new Set<string>()
      let others = 0
      for await (const item of source.read()) {
        if (isInterrupted()) break
        if (item.kind === 'malformed') {
          if (options.skipMalformed !== true)
            throw new ReplayError(
              `${item.place} is not a valid event: ${item.reason}. Use --skip-malformed to skip it`,
            )
          note(malformedLine(item))
        } else if (item.kind === 'event' && matchesFilters(item.event, filters)) {
          types.add(item.event.eventType)
          onEvent(item.event)
        } else if (item.kind === 'event') others += 1
      }
      return { types, others, isStopped: isInterrupted() }
    }),
    explain: ({ types, others, isStopped }) => {
      if (isStopped) return { hints: [] }
      if (types.size > 0) return { hints: unmatchedTypeHints(filters.eventTypes, types) }
      // These are hints too, because stdout must have only events.
      if (!isFiltered(options)) return { hints: [NONE_ARCHIVED] }
      const none = `${noMatchLine('archived', options)} The objects that were read have ${plural(others, 'other event')}.`
      return { hints: [none, ...filterHints(options)] }
    },
  }
}

function archiveQuery<Found>(
  clients: AwsClients,
  outbox: OutboxResources,
  options: ArchiveOptions,
  read: (client: S3Client, place: ArchivePlace, feedback: Feedback) => Promise<Found>,
): Query<Found> {
  return {
    select: async (feedback) => {
      const bucket = archiveBucket(outbox, options.bucket)
      using client = archiveClient(clients)
      try {
        return await read(
          client,
          { bucket, outboxName: outbox.name, onUnread: warnOfUnread(feedback) },
          feedback,
        )
      } catch (error) {
        throw explainArchiveError(error, bucket)
      }
    },
  }
}
