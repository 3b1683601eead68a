import { Readable } from 'node:stream'
import { gunzipSync } from 'node:zlib'
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3'
import { sdkStreamMixin } from '@smithy/core/serde'
import { mockClient } from 'aws-sdk-client-mock'

interface Version {
  readonly Key: string
  readonly VersionId: string
  readonly ETag: string
  /** Absent in a delete marker. */
  readonly bytes?: Uint8Array
  readonly Metadata?: Record<string, string>
}

const failure = (name: string): Error => Object.assign(new Error(name), { name })

/** A bucket with versioning and conditional writes. It lists two versions per page. */
class VersionedBucket {
  readonly client = new S3Client({ region: 'eu-west-1' })
  /** Newest first. */
  versions: Version[] = []
  /** Runs before each call, and may throw or wait. */
  before: (call: string) => unknown = () => undefined
  #count = 0

  constructor() {
    const stub = mockClient(this.client)
    const after =
      <Input>(call: string, answer: (input: Input) => unknown) =>
      async (input: Input) => {
        await this.before(call)
        return answer(input)
      }
    stub.on(ListObjectVersionsCommand).callsFake(after('list', (input) => this.#list(input)))
    stub.on(ListObjectsV2Command).callsFake(() => ({
      Contents: this.#sorted().filter(({ IsLatest }) => IsLatest),
    }))
    stub.on(GetObjectCommand).callsFake(
      after('get', ({ Key, VersionId }) => {
        const found = VersionId ? this.versions.find((one) => one.VersionId === VersionId) : this.#latest(Key)
        if (found?.bytes === undefined) throw failure(VersionId ? 'NoSuchVersion' : 'NoSuchKey')
        return { ...found, Body: sdkStreamMixin(Readable.from([found.bytes])) }
      }),
    )
    stub.on(PutObjectCommand).callsFake(
      after('put', ({ Key, Body, IfMatch, Metadata }) => {
        if (IfMatch !== undefined && IfMatch !== this.#latest(Key)?.ETag) throw failure('PreconditionFailed')
        return this.put(Key, Body, Metadata)
      }),
    )
    stub.on(DeleteObjectCommand).callsFake(
      after('delete', ({ VersionId }) => {
        this.versions = this.versions.filter((one) => one.VersionId !== VersionId)
        return {}
      }),
    )
  }

  /** Without bytes, it adds a delete marker. */
  put(Key: string, bytes?: Uint8Array, Metadata?: Record<string, string>): Version {
    this.#count += 1
    const VersionId = `v${String(this.#count).padStart(3, '0')}`
    const version = { Key, VersionId, ETag: `"${VersionId}"`, bytes, Metadata }
    this.versions.unshift(version)
    return version
  }

  /** The text of each version of the key, newest first. */
  texts(key: string): string[] {
    return this.versions.flatMap(({ Key, bytes }) =>
      Key === key && bytes ? gunzipSync(bytes).toString() : [],
    )
  }

  #latest(key: string): Version | undefined {
    return this.versions.find(({ Key }) => Key === key)
  }

  #sorted() {
    return this.versions
      .filter(({ bytes }) => bytes !== undefined)
      .map((one) => ({ ...one, Size: one.bytes?.length, IsLatest: one === this.#latest(one.Key) }))
      .sort((a, b) => Number(a.Key > b.Key) - Number(a.Key < b.Key))
  }

  #list({ Prefix = '', KeyMarker = '', VersionIdMarker = '' }) {
    const rest = this.#sorted().filter(
      ({ Key, VersionId }) =>
        Key.startsWith(Prefix) && (Key > KeyMarker || (Key === KeyMarker && VersionId < VersionIdMarker)),
    )
    const Versions = rest.slice(0, 2)
    const last = Versions.at(-1)
    return {
      Versions,
      IsTruncated: rest.length > 2,
      NextKeyMarker: last?.Key,
      NextVersionIdMarker: last?.VersionId,
    }
  }
}
