// The archive, and the other folders of its bucket. Those have the archive of a renamed outbox, or of another one.

import { ListObjectsV2Command, type S3Client } from '@aws-sdk/client-s3'
import {
  ArchiveEraser,
  type ArchivePass,
  HAS_THE_ID,
  type Line,
} from '../../../lib/archive/archive-eraser.js'
import { paginate } from '../../../lib/aws/paginate.js'
import { ENVIRONMENT, parseSources } from '../../../lib/environment.js'
import { metadataIn } from '../../../lib/event/detail.js'
import { archivePrefix } from '../../../lib/store/layout.js'
import { parseJson } from '../../../lib/util/json.js'
import { isDenied } from '../errors.js'
import type { Feedback } from '../operation.js'
import { archiveBucket, archiveClient } from '../shared/aws/archive.js'
import { positionIn } from '../shared/events/places.js'
import { plural } from '../text.js'
import type { PublishedEvent } from './notes.js'
import { type Erasure, type Finding, type Place, whyFailed } from './place.js'

/** Keeps one cause, such as a missing permission, from flooding the terminal. */
const MAX_NAMED_OBJECTS = 20

export function archivePlace(erasure: Erasure, { progress }: Feedback): Place {
  const { clients, outbox, aggregate, options, clock, notes } = erasure
  const client = archiveClient(clients)
  const eraser = new ArchiveEraser({
    client,
    bucket: archiveBucket(outbox),
    bucketOwner: outbox.environment[ENVIRONMENT.archiveBucketOwner],
    outboxName: outbox.name,
    aggregate,
    since: options.archiveSince,
    clock,
    onObject: (key) => progress(() => `Reading ${key}`),
    onEvent: (line) => {
      if (line.aggregateType === aggregate.aggregateType && line.aggregateId === aggregate.aggregateId)
        notes.published.set(String(line['eventId']), eventOfLine(line))
      else notes.similar.note(line)
    },
    isLeft: (line) => notes.mustStay(String(line['eventId'])),
  })
  const findingOf = (pass: ArchivePass): Finding => ({
    events: pass.eventIds.size,
    undelivered: [],
    gaps: problemLines(erasure, pass.problems),
  })
  return {
    name: 'archive',
    find: async () => findingOf(await eraser.search()),
    erase: async ({ isInterrupted, note }) => {
      const pass = await eraser.erase(isInterrupted)
      if (eraser.untagged.size > 0)
        note(
          `Warning: you lack permission for s3:PutObjectTagging, so the days of \`keepArchiveFor\` start again for ${plural(eraser.untagged.size, 'object')}. Deploy \`outbox.grantErase(role)\`.`,
        )
      return findingOf(pass)
    },
    close: () => client.destroy(),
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

function problemLines(erasure: Erasure, problems: ArchivePass['problems']): string[] {
  const lines = problems.map(
    ({ key, why }) => `${key}: ${typeof why === 'string' ? why : whyFailed(why, erasure)}`,
  )
  const all = [...new Set(lines)].sort()
  const more = all.length > MAX_NAMED_OBJECTS ? [`and ${all.length - MAX_NAMED_OBJECTS} more`] : []
  return [...all.slice(0, MAX_NAMED_OBJECTS), ...more]
}

/** It erases nothing, because a folder may be another outbox's. */
export function otherFoldersPlace(erasure: Erasure, feedback: Feedback): Place {
  const { clients, outbox, notes } = erasure
  const name = 'other folders of the archive bucket'
  const client = archiveClient(clients)
  const gaps: string[] = []
  const unlessDenied = <Result>(place: string, work: Promise<Result[]>, why?: string): Promise<Result[]> =>
    work.catch((error: unknown) => {
      if (isDenied(error)) notes.notChecked.push({ place, why: why ?? whyFailed(error, erasure) })
      else gaps.push(whyFailed(error, erasure))
      return []
    })
  return {
    name,
    isOnlyChecked: true,
    find: async () => {
      const why = '`grantErase` may not read it. If this outbox once had that name, use a role that may'
      for (const folder of await unlessDenied(name, foldersOf(client, archiveBucket(outbox)))) {
        if (folder === archivePrefix(outbox.name)) continue
        const search = searchFolder(erasure, client, folder, feedback)
        gaps.push(...(await unlessDenied(`archive folder ${folder}`, search, why)))
      }
      return { events: 0, undelivered: [], gaps }
    },
    erase: async () => ({ events: 0, gaps }),
    close: () => client.destroy(),
  }
}

async function foldersOf(client: S3Client, Bucket: string): Promise<string[]> {
  const folders: string[] = []
  const pages = paginate('NextContinuationToken', (ContinuationToken?: string) =>
    client.send(new ListObjectsV2Command({ Bucket, Prefix: '', Delimiter: '/', ContinuationToken })),
  )
  for await (const { CommonPrefixes = [] } of pages)
    folders.push(...CommonPrefixes.flatMap(({ Prefix }) => Prefix ?? []))
  return folders
}

/** @returns gaps if the folder is an archive with this source's events of the aggregate, or with what may be their remains */
async function searchFolder(
  erasure: Erasure,
  client: S3Client,
  folder: string,
  { progress }: Feedback,
): Promise<string[]> {
  const { outbox, aggregate, options, notes } = erasure
  const bucket = archiveBucket(outbox)
  const { Contents = [] } = await client.send(
    new ListObjectsV2Command({ Bucket: bucket, Prefix: `${folder}date=`, MaxKeys: 1 }),
  )
  if (Contents.length === 0) return []
  const place = `archive folder ${folder}`
  notes.copies.push({ place, holds: 'events', expires: 'when you or a lifecycle rule delete them' })
  const sources = parseSources(outbox.environment)
  const isOfSource = (line: Line): boolean => sources.some((source) => source === line['source'])
  const { eventIds, problems } = await new ArchiveEraser({
    client,
    bucket,
    outboxName: folder.slice(0, -1),
    aggregate,
    since: options.archiveSince,
    onObject: (key) => progress(() => `Reading ${key}`),
    onEvent: (line) => {
      if (isOfSource(line)) notes.similar.note(line)
    },
    isLeft: (line) => !isOfSource(line),
  }).search()
  const unread = problems.filter(({ why }) => why !== HAS_THE_ID)
  for (const why of problemLines(erasure, unread)) notes.notChecked.push({ place, why })
  const remains = problemLines(
    erasure,
    problems.filter(({ why }) => why === HAS_THE_ID),
  )
  if (eventIds.size === 0) return remains
  return [
    ...remains,
    `${folder} has ${plural(eventIds.size, 'event')} of this source. If an outbox still has that name, erase them there. ` +
      `Otherwise move the objects from s3://${bucket}/${folder} to s3://${bucket}/${archivePrefix(outbox.name)}, delete their old versions, and run it again`,
  ]
}
