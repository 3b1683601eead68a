// The other folders of the archive's bucket. A folder can be this outbox's archive under a former name, or another
// outbox's archive, so nothing is erased there.

import { ListObjectsV2Command, type S3Client } from '@aws-sdk/client-s3'
import {
  ArchiveEraser,
  type ArchivePass,
  HAS_THE_ID,
  type Line,
  selectAggregate,
} from '../../../lib/archive/archive-eraser.js'
import { paginate } from '../../../lib/aws/paginate.js'
import { parseSources } from '../../../lib/environment.js'
import { archivePrefix } from '../../../lib/store/layout.js'
import type { AggregateName } from '../arguments.js'
import { isDenied } from '../errors.js'
import type { Feedback } from '../operation.js'
import { archiveBucket, archiveClient } from '../shared/aws/archive.js'
import { plural } from '../text.js'
import { describeProblems } from './archive-places.js'
import { type Context, whyFailed } from './erasure.js'
import {
  emptyFinding,
  type Finding,
  type Gap,
  notChecked,
  notReached,
  type OtherCopy,
  type Remarks,
} from './finding.js'
import { type SeenNames, SimilarNames } from './similar-names.js'

const PLACE = 'other folders of the archive bucket'
const FOLDER_DENIED = '`grantErase` may not read it. If this outbox once had that name, use a role that may'

export type FoldersFinding = Finding & Remarks & SeenNames

/** Never throws. */
export async function searchOtherFolders(
  context: Context,
  aggregates: readonly AggregateName[],
  { progress }: Feedback,
): Promise<FoldersFinding[]> {
  const { clients, outbox, options } = context
  const bucket = archiveBucket(outbox)
  using client = archiveClient(clients)
  const sources = parseSources(outbox.environment)
  const isOfSource = (line: Line): boolean => sources.some((source) => source === line['source'])
  const similar = new SimilarNames(...aggregates)
  const copies: OtherCopy[] = []
  const findings = aggregates.map((aggregate) => ({ ...emptyFinding(aggregate, PLACE), gaps: [] as Gap[] }))
  const folders = await listFolders(client, bucket).catch((error: unknown) => {
    for (const { gaps } of findings) gaps.push(notReached(whyFailed(error, context)))
    return []
  })
  for (const folder of folders.filter((one) => one !== archivePrefix(outbox.name))) {
    const place = `archive folder ${folder}`
    try {
      if (!(await isArchive(client, bucket, folder))) continue
      copies.push({ place, holds: 'events', expires: 'when you or a lifecycle rule delete them' })
      const eraser = new ArchiveEraser({
        client,
        bucket,
        outboxName: folder.slice(0, -1),
        aggregates,
        since: options.archiveSince,
      })
      const pass = await eraser.search({
        onObject: (key) => progress(() => `Reading ${key}`),
        onEvent: (line) => {
          if (isOfSource(line)) similar.note(line)
        },
        isLeft: (line) => !isOfSource(line),
      })
      for (const { aggregate, gaps } of findings) gaps.push(...judgeFolder(context, aggregate, folder, pass))
    } catch (error) {
      const gap = isDenied(error) ? notChecked(place, FOLDER_DENIED) : notReached(whyFailed(error, context))
      for (const { gaps } of findings) gaps.push(gap)
    }
  }
  return findings.map((finding) => ({ ...finding, isOnlyChecked: true, copies, otherNames: similar.found }))
}

async function listFolders(client: S3Client, Bucket: string): Promise<string[]> {
  const folders: string[] = []
  const pages = paginate('NextContinuationToken', (ContinuationToken?: string) =>
    client.send(new ListObjectsV2Command({ Bucket, Prefix: '', Delimiter: '/', ContinuationToken })),
  )
  for await (const { CommonPrefixes = [] } of pages)
    folders.push(...CommonPrefixes.flatMap(({ Prefix }) => Prefix ?? []))
  return folders
}

async function isArchive(client: S3Client, Bucket: string, folder: string): Promise<boolean> {
  const pages = paginate('NextContinuationToken', (ContinuationToken?: string) =>
    client.send(
      new ListObjectsV2Command({ Bucket, Prefix: `${folder}date=`, MaxKeys: 1, ContinuationToken }),
    ),
  )
  for await (const { Contents = [] } of pages) if (Contents.length > 0) return true
  return false
}

/**
 * `erase` changes only its own outbox's folder. So it reports another folder as `notReached` if that folder has this
 * source's events of the aggregate, or a damaged line with the aggregate's ID.
 */
function judgeFolder(context: Context, aggregate: AggregateName, folder: string, pass: ArchivePass): Gap[] {
  const { eventIds, problems } = selectAggregate(pass, aggregate)
  const { outbox } = context
  const bucket = archiveBucket(outbox)
  const unread = problems.filter(({ why }) => why !== HAS_THE_ID)
  const damaged = problems.filter(({ why }) => why === HAS_THE_ID)
  const hasEvents =
    `${folder} has ${plural(eventIds.size, 'event')} of this source. If an outbox still has that name, erase them there. ` +
    `Otherwise move the objects from s3://${bucket}/${folder} to s3://${bucket}/${archivePrefix(outbox.name)}, delete their old versions, and run it again`
  return [
    ...describeProblems(context, unread).map((why) => notChecked(`archive folder ${folder}`, why)),
    ...describeProblems(context, damaged).map(notReached),
    ...(eventIds.size > 0 ? [notReached(hasEvents)] : []),
  ]
}
