import { type S3Client, S3ServiceException } from '@aws-sdk/client-s3'
import {
  type ArchiveObject,
  type ArchivePlace,
  archiveObjects,
  type TimeRange,
} from '../../../lib/archive/read-archive.js'
import { s3Client } from '../../../lib/archive/s3-archive.js'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { ArchiveSource } from '../../replay/archive-source.js'
import { matchesFilters } from '../../replay/filters.js'
import { ReplayError } from '../../replay/replay-plan.js'
import { CliError, isDenied } from '../errors.js'
import { type FilterOptions, filtersOf } from '../filter-options.js'
import { malformedLine } from '../replay/report.js'
import { type AwsClients, withCallNames } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { withOutbox } from '../shared/aws/with-outbox.js'
import { filterHints, isFiltered, noMatchLine, unmatchedTypeHints } from '../shared/selection/no-match.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { bytesText, jsonText, plural, printable, textTable } from '../text.js'
import type { ArchiveOptions } from './command.js'

/** Lists the archive's objects. */
export function listArchive(options: ArchiveOptions & TimeRange, terminal: Terminal): Promise<ExitCode> {
  return withArchive(options, terminal, async (client, place) => {
    const objects: ArchiveObject[] = []
    for await (const object of archiveObjects(client, place, options)) objects.push(object)
    const bytes = objects.reduce((sum, object) => sum + object.bytes, 0)
    if (options.json === true) {
      terminal.out(jsonText({ outbox: place.outboxName, bucket: place.bucket, objects, bytes }))
      return EXIT_CODE.done
    }
    if (objects.length > 0)
      for (const line of textTable(
        ['hour', 'size', 'written', 'object'],
        objects.map(({ hour, bytes: size, writtenAt, key }) => [hour, bytesText(size), writtenAt, key]),
      ))
        terminal.out(line)
    terminal.error(
      printable(`${plural(objects.length, 'object')} in bucket ${place.bucket}, ${bytesText(bytes)}.`),
    )
    return EXIT_CODE.done
  })
}

interface PrintOptions extends ArchiveOptions, FilterOptions {
  readonly skipMalformed?: true
}

/** Prints the archived record of each selected event. */
export function printArchive(options: PrintOptions, terminal: Terminal): Promise<ExitCode> {
  return withArchive(options, terminal, async (client, place, resolved) => {
    const filters = filtersOf(resolved)
    const source = new ArchiveSource({ client, ...place, since: filters.since, until: filters.until })
    const printedTypes = new Set<string>()
    let others = 0
    for await (const item of source.read()) {
      if (terminal.isClosed?.() === true) break
      if (item.kind === 'malformed') {
        if (options.skipMalformed !== true)
          throw new ReplayError(
            `${item.place} is not a valid event: ${item.reason}. Use --skip-malformed to skip it`,
          )
        terminal.error(printable(malformedLine(item)))
      } else if (item.kind === 'event' && matchesFilters(item.event, filters)) {
        printedTypes.add(item.event.eventType)
        terminal.out(jsonText(item.event))
      } else if (item.kind === 'event') others += 1
    }
    if (options.json !== true && terminal.isClosed?.() !== true)
      for (const hint of unmatchedTypeHints(filters.eventTypes, printedTypes)) terminal.error(hint)
    if (printedTypes.size === 0 && isFiltered(resolved) && options.json !== true) {
      terminal.error(
        `${noMatchLine('archived', resolved)} The objects that were read have ${plural(others, 'other event')}.`,
      )
      for (const hint of filterHints(resolved)) terminal.error(hint)
    }
    return EXIT_CODE.done
  })
}

/** Runs work that needs an outbox's archive. Any error becomes one line and exit code 1. */
function withArchive<Options extends ArchiveOptions>(
  options: Options,
  terminal: Terminal,
  work: (client: S3Client, place: ArchivePlace, resolved: Options) => Promise<ExitCode>,
): Promise<ExitCode> {
  return withOutbox(
    options,
    terminal,
    async (clients, outbox, resolved) => {
      const bucket = archiveBucket(outbox, options.bucket)
      const client = archiveClient(clients)
      try {
        return await work(
          client,
          { bucket, outboxName: outbox.name, onUnread: warnOfUnread(terminal) },
          resolved,
        )
      } catch (error) {
        throw explainArchiveError(error, bucket)
      } finally {
        client.destroy()
      }
    },
    { usesKeys: false },
  )
}

export function hasArchive({ environment }: OutboxResources): boolean {
  return Boolean(environment[ENVIRONMENT.archiveBucket])
}

/**
 * The bucket of the outbox's archive.
 *
 * @param requested the value of `--bucket`, for an archive that was switched off
 * @throws CliError when the outbox has no archive and no bucket is requested
 */
export function archiveBucket({ name, environment }: OutboxResources, requested?: string): string {
  const bucket = requested ?? environment[ENVIRONMENT.archiveBucket]
  if (bucket !== undefined && bucket !== '') return bucket
  throw new CliError(
    `Outbox ${name} has no archive. Set \`archive: true\` on the TransactionalOutbox, ` +
      'or use --bucket <name> to read an archive that was switched off. ' +
      'Published events stay in the table until they expire: ' +
      'replay those with `outbox replay --aggregate <Type/id>`',
  )
}

/** Keeps a folder of unrelated files from flooding the terminal. */
const MAX_UNREAD_NAMED = 20

/** Returns a function that warns of objects which are not read, because their events would silently be missing. */
export function warnOfUnread(terminal: Terminal): (key: string) => void {
  let count = 0
  return (key) => {
    count += 1
    if (count === 1)
      terminal.error('Warning: only objects named date=<day>/hour=<hour>/<name>.ndjson.gz are read.')
    if (count <= MAX_UNREAD_NAMED) terminal.error(printable(`not read  ${key}`))
    if (count === MAX_UNREAD_NAMED + 1) terminal.error('not read  further objects')
  }
}

/** Creates the S3 client that reads the archive. */
export function archiveClient({ settings }: AwsClients): S3Client {
  return withCallNames(s3Client(settings))
}

/** Adds the fix to S3's errors, which name neither the bucket nor the permission. A ReplayError keeps its message. */
export function explainArchiveError(error: unknown, bucket: string | undefined): unknown {
  if (error instanceof ReplayError) return new CliError(error.message)
  if (!(error instanceof S3ServiceException) || bucket === undefined) return error
  if (isDenied(error))
    return new CliError(
      `You are not allowed to read the archive in bucket ${bucket}. ` +
        'Your role needs s3:ListBucket on the bucket and s3:GetObject on its objects',
    )
  if (error.name === 'NoSuchBucket')
    return new CliError(
      `There is no bucket ${bucket}: check --bucket and --region. If it was deleted, see docs/operations.md#undo-a-manual-change`,
    )
  if (error.name === 'InvalidObjectState')
    return new CliError(
      `Objects in bucket ${bucket} are in a storage class that must be restored first. Restore them in the S3 console`,
    )
  return error
}
