// The outbox's own folder of the archive's bucket.

import type { S3Client } from '@aws-sdk/client-s3'
import { ArchiveEraser, type ArchivePass, type Line } from '../../../lib/archive/archive-eraser.js'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { metadataIn } from '../../../lib/event/detail.js'
import { parseJson } from '../../../lib/util/json.js'
import type { AggregateName } from '../arguments.js'
import type { Feedback } from '../operation.js'
import { archiveBucket, archiveClient, hasArchive } from '../shared/aws/archive.js'
import { positionIn } from '../shared/events/places.js'
import { plural } from '../text.js'
import { type Context, type PublishedEvent, whyFailed } from './erasure.js'
import { emptyFinding, type Finding, notReached } from './finding.js'
import { type SeenNames, SimilarNames } from './similar-names.js'
import { isSameAggregate } from './whose-letters.js'

/** Keeps one cause, such as a missing permission, from flooding the terminal. */
const MAX_NAMED_OBJECTS = 20

export interface ArchiveFinding extends Finding, SeenNames {
  readonly published: readonly PublishedEvent[]
}

/** `search` reads every object. `erase` then skips the unchanged objects in which the search found nothing. */
export class Archive {
  readonly #context: Context
  readonly #aggregate: AggregateName
  readonly #client: S3Client
  readonly #eraser: ArchiveEraser

  /** Undefined if the outbox has no archive. */
  static open(context: Context, aggregate: AggregateName): Archive | undefined {
    return hasArchive(context.outbox) ? new Archive(context, aggregate) : undefined
  }

  private constructor(context: Context, aggregate: AggregateName) {
    const { clients, outbox, options, clock } = context
    this.#context = context
    this.#aggregate = aggregate
    this.#client = archiveClient(clients)
    this.#eraser = new ArchiveEraser({
      client: this.#client,
      bucket: archiveBucket(outbox),
      bucketOwner: outbox.environment[ENVIRONMENT.archiveBucketOwner],
      outboxName: outbox.name,
      aggregate,
      since: options.archiveSince,
      clock,
    })
  }

  /** Never throws. */
  async search({ progress }: Feedback): Promise<ArchiveFinding> {
    const published: PublishedEvent[] = []
    const similar = new SimilarNames(this.#aggregate)
    const finding = await this.#report(
      this.#eraser.search({
        onObject: (key) => progress(() => `Reading ${key}`),
        onEvent: (line) => {
          if (isSameAggregate(line, this.#aggregate)) published.push(eventOfLine(line))
          else similar.note(line)
        },
      }),
    )
    return { ...finding, published, otherNames: similar.found }
  }

  /** Never throws. */
  async erase(kept: ReadonlySet<string>, { isInterrupted, note, progress }: Feedback): Promise<Finding> {
    const erased = await this.#report(
      this.#eraser.erase(isInterrupted, {
        onObject: (key) => progress(() => `Reading ${key}`),
        isLeft: (line) => kept.has(String(line['eventId'])),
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

  async #report(work: Promise<ArchivePass>): Promise<Finding> {
    const finding = emptyFinding(this.#aggregate, 'archive')
    try {
      const { eventIds, problems } = await work
      return {
        ...finding,
        events: eventIds.size,
        gaps: describeProblems(this.#context, problems).map(notReached),
      }
    } catch (error) {
      return { ...finding, gaps: [notReached(whyFailed(error, this.#context))] }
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

export function describeProblems(context: Context, problems: ArchivePass['problems']): string[] {
  const lines = problems.map(
    ({ key, why }) => `${key}: ${typeof why === 'string' ? why : whyFailed(why, context)}`,
  )
  const all = [...new Set(lines)].sort()
  const more = all.length > MAX_NAMED_OBJECTS ? [`and ${all.length - MAX_NAMED_OBJECTS} more`] : []
  return [...all.slice(0, MAX_NAMED_OBJECTS), ...more]
}
