// The outbox's own folder of the archive's bucket.

import type { S3Client } from '@aws-sdk/client-s3'
import {
  ArchiveEraser,
  type ArchivePass,
  type Line,
  type Problem,
  selectAggregate,
} from '../../../lib/archive/archive-eraser.js'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { metadataIn } from '../../../lib/event/detail.js'
import { parseJson } from '../../../lib/util/json.js'
import type { AggregateName } from '../arguments.js'
import type { Feedback } from '../operation.js'
import { archiveBucket, archiveClient, hasArchive } from '../shared/aws/archive.js'
import { positionIn } from '../shared/events/places.js'
import { plural } from '../text.js'
import { type Context, type PublishedEvent, whyFailed } from './erasure.js'
import { emptyFinding, type Finding, type IsKept, notReached } from './finding.js'
import { type SeenNames, SimilarNames } from './similar-names.js'

/** Keeps one cause, such as a missing permission, from flooding the terminal. */
const MAX_NAMED_OBJECTS = 20

export interface ArchiveFinding extends Finding, SeenNames {
  readonly published: readonly PublishedEvent[]
}

/** `search` reads every object once. `erase` then skips the unchanged objects in which the search found nothing. */
export class Archive {
  readonly #context: Context
  readonly #aggregates: readonly AggregateName[]
  readonly #client: S3Client
  readonly #eraser: ArchiveEraser

  /** Undefined if the outbox has no archive. */
  static open(context: Context, aggregates: readonly AggregateName[]): Archive | undefined {
    return hasArchive(context.outbox) ? new Archive(context, aggregates) : undefined
  }

  private constructor(context: Context, aggregates: readonly AggregateName[]) {
    const { clients, outbox, options, clock } = context
    this.#context = context
    this.#aggregates = aggregates
    this.#client = archiveClient(clients)
    this.#eraser = new ArchiveEraser({
      client: this.#client,
      bucket: archiveBucket(outbox),
      bucketOwner: outbox.environment[ENVIRONMENT.archiveBucketOwner],
      outboxName: outbox.name,
      aggregates,
      since: options.archiveSince,
      clock,
    })
  }

  /** Never throws. */
  async search({ progress }: Feedback): Promise<ArchiveFinding[]> {
    const published = new Map(this.#aggregates.map((aggregate) => [aggregate, [] as PublishedEvent[]]))
    const similar = new SimilarNames(...this.#aggregates)
    const findings = await this.#report(
      this.#eraser.search({
        onObject: (key) => progress(() => `Reading ${key}`),
        onEvent: (line, owner) => {
          if (owner === undefined) similar.note(line)
          else published.get(owner)?.push(eventOfLine(line))
        },
      }),
    )
    return findings.map((finding) => ({
      ...finding,
      published: published.get(finding.aggregate) ?? [],
      otherNames: similar.found,
    }))
  }

  /** Never throws. */
  async erase(isKept: IsKept, { isInterrupted, note, progress }: Feedback): Promise<Finding[]> {
    const erased = await this.#report(
      this.#eraser.erase(isInterrupted, {
        onObject: (key) => progress(() => `Reading ${key}`),
        isLeft: (line, owner) => isKept(owner, String(line['eventId'])),
      }),
    )
    const { untagged } = this.#eraser
    if (untagged.size > 0)
      note(
        `Warning: you lack permission for s3:PutObjectTagging, so the days of \`keepArchiveFor\` start again for ${plural(untagged.size, 'object')}. Deploy \`outbox.grantErase(role)\`.`,
      )
    return erased
  }

  close(): void {
    this.#client.destroy()
  }

  async #report(work: Promise<ArchivePass>): Promise<Finding[]> {
    const findings = this.#aggregates.map((aggregate) => emptyFinding(aggregate, 'archive'))
    try {
      const pass = await work
      return findings.map((finding) => {
        const { eventIds, problems } = selectAggregate(pass, finding.aggregate)
        return {
          ...finding,
          events: eventIds.size,
          gaps: describeProblems(this.#context, problems).map(notReached),
        }
      })
    } catch (error) {
      return findings.map((finding) => ({ ...finding, gaps: [notReached(whyFailed(error, this.#context))] }))
    }
  }
}

function eventOfLine({
  eventId,
  eventType,
  source,
  detail: text,
  occurredAt,
  publishedAt,
}: Line): PublishedEvent {
  const detail = parseJson(String(text))
  return {
    eventId: String(eventId),
    type: String(eventType),
    source: String(source),
    detail,
    position: positionIn(metadataIn(detail)),
    status: 'archived',
    occurredAt: typeof occurredAt === 'string' ? occurredAt : null,
    publishedAt: Date.parse(String(publishedAt)),
  }
}

export function describeProblems(context: Context, problems: readonly Problem[]): string[] {
  const lines = problems.map(
    ({ key, why }) => `${key}: ${typeof why === 'string' ? why : whyFailed(why, context)}`,
  )
  const all = [...new Set(lines)].sort()
  const more = all.length > MAX_NAMED_OBJECTS ? [`and ${all.length - MAX_NAMED_OBJECTS} more`] : []
  return [...all.slice(0, MAX_NAMED_OBJECTS), ...more]
}
