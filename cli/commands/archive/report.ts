import type { Report } from '../operation.js'
import { bytesText, plural, textTable } from '../text.js'
import type { ArchiveListing } from './archive.js'

export function listingReport(listing: ArchiveListing): Report {
  const { bucket, objects, bytes } = listing
  const rows = objects.map(({ hour, bytes: size, writtenAt, key }) => [hour, bytesText(size), writtenAt, key])
  return {
    json: listing,
    lines: objects.length === 0 ? [] : textTable(['hour', 'size', 'written', 'object'], rows),
    hints: [`${plural(objects.length, 'object')} in bucket ${bucket}, ${bytesText(bytes)}.`],
  }
}
