import { gunzipSync, gzipSync } from 'node:zlib'
import { GetObjectCommand, ListObjectsV2Command, type S3Client } from '@aws-sdk/client-s3'
import type { ArchivedEvent } from '../../../lib/archive/archived-event.js'

export interface ArchivedObject {
  readonly key: string
  readonly lines: readonly string[]
  readonly events: readonly ArchivedEvent[]
}

/** Downloads and parses every object in an archive bucket. */
export async function archivedObjects(client: S3Client, bucket: string): Promise<ArchivedObject[]> {
  const { Contents = [] } = await client.send(new ListObjectsV2Command({ Bucket: bucket }))
  return Promise.all(
    Contents.map(async ({ Key = '' }) => {
      const { Body } = await client.send(new GetObjectCommand({ Bucket: bucket, Key }))
      const text = gunzipSync((await Body?.transformToByteArray()) ?? Buffer.alloc(0)).toString('utf8')
      const lines = text.trimEnd().split('\n')
      return { key: Key, lines, events: lines.map((line) => JSON.parse(line) as ArchivedEvent) }
    }),
  )
}

/** Builds an archived event. */
export function archived(eventId: string, change: Partial<ArchivedEvent> = {}): ArchivedEvent {
  return {
    eventId,
    eventType: 'OrderPaid',
    source: 'shop',
    aggregateType: 'Order',
    aggregateId: 'o-1',
    occurredAt: '2026-11-30T09:00:00.000Z',
    publishedAt: '2026-11-30T09:00:01.000Z',
    detail: `{"metadata":{"eventId":"${eventId}"}, "data":{"n": 1.0}}`,
    ...change,
  }
}

/** Builds the gzipped bytes of an archive object. A string is used as the line's text. */
export function packed(...lines: readonly (ArchivedEvent | string)[]): Buffer {
  return gzipSync(lines.map((line) => `${typeof line === 'string' ? line : JSON.stringify(line)}\n`).join(''))
}
