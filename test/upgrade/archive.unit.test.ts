import { GetObjectCommand, ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import { ArchiveSource } from '../../cli/replay/archive-source.js'
import { type ArchiveRecording, STACK_RECORDINGS } from './stack-recordings.js'

/** Returns the details of the events that a replay reads, and the kind of everything else that it reports. */
async function read(objects: readonly ArchiveRecording[]): Promise<string[]> {
  const client = new S3Client({ region: 'us-east-1' })
  mockClient(client)
    .on(ListObjectsV2Command)
    .resolves({ Contents: objects.map(({ key }) => ({ Key: key })) })
    .on(GetObjectCommand)
    .callsFake(({ Key }) => {
      const { base64 = '', metadata } = objects.find(({ key }) => key === Key) ?? {}
      return { Body: { transformToByteArray: async () => Buffer.from(base64, 'base64') }, Metadata: metadata }
    })
  const outboxName = objects[0]?.key.split('/')[0] ?? ''
  const found: string[] = []
  for await (const item of new ArchiveSource({ client, bucket: 'archive', outboxName }).read())
    found.push(item.kind === 'event' ? item.event.detail : item.kind)
  return found.toSorted()
}

it.each(STACK_RECORDINGS)(
  'a replay reads each event in the archive of $version, byte for byte',
  async ({ archive, published }) => {
    expect(published).toHaveLength(5)
    expect(await read(archive)).toEqual(published.toSorted())
  },
)

it.each(STACK_RECORDINGS.filter(({ erased }) => erased.length > 0))(
  'a replay reads the events that an erasure by $version has left',
  async ({ erased, published }) => {
    const left = published.filter((detail) => !detail.includes('"aggregateId":"done"'))
    expect(await read(erased)).toEqual(left.toSorted())
  },
)
