import { gzipSync } from 'node:zlib'
import { expect, it, vi } from 'vitest'
import { ArchiveSource } from '../../cli/replay/archive-source.js'
import { archiveObjects } from '../../lib/archive/read-archive.js'
import { archived, packed } from '../support/archive/objects.js'
import { storedArchive } from '../support/archive/stored-archive.js'

const PLACE = { bucket: 'bucket', outboxName: 'Shop' }
const HOUR = 'Shop/date=2026-11-30/hour=09/'
const [A, B] = ['a', 'b'].map((id) => JSON.stringify(archived(id, { aggregateId: '\ufeffkept' })))

it.each([
  ['a BOM', `\ufeff${A}\n${B}\n`, 2],
  ['Windows line endings and a blank last line', `${A}\r\n${B}\r\n\r\n`, 2],
  ['two files joined, each with a BOM', `\ufeff${A}\n \n\ufeff${B}`, 3],
])('reads an object that was saved with %s', async (_, text, lineOfB) => {
  const key = `${HOUR}1.ndjson.gz`
  const { client } = storedArchive({ [key]: gzipSync(text) })
  const items = []
  for await (const item of new ArchiveSource({ client, ...PLACE }).read()) items.push(item)
  expect(items).toEqual([
    { kind: 'event', event: JSON.parse(`${A}`), position: `${key}:1` },
    { kind: 'event', event: JSON.parse(`${B}`), position: `${key}:${lineOfB}` },
  ])
})

it('reports the objects in the range that it does not read, except empty ones', async () => {
  const { client } = storedArchive({
    [HOUR]: Buffer.alloc(0),
    [`${HOUR}1.json.gz`]: packed(archived('a')),
    [`${HOUR}2.ndjson`]: Buffer.from(`${A}`),
    [`${HOUR}3.ndjson.gz`]: packed(archived('b')),
    'Shop/date=2026-11-30/hour=10/later.ndjson': Buffer.from(`${A}`),
  })
  const onUnread = vi.fn()
  const keys = []
  for await (const { key } of archiveObjects(
    client,
    { ...PLACE, onUnread },
    { until: '2026-11-30T10:00:00.000Z' },
  ))
    keys.push(key)
  expect(keys).toEqual([`${HOUR}3.ndjson.gz`])
  expect(onUnread.mock.calls).toEqual([[`${HOUR}1.json.gz`], [`${HOUR}2.ndjson`]])
})
