import type { S3Request, S3Response } from '../worker-message.js'
import type { FauxqsModules, S3Object, S3Store } from './fauxqs-modules.js'
import { S3Routes } from './s3-routes.js'

/** Headers that are stored with an object and returned with it. The emulator loses the encoding of a chunked upload. */
const STORED_HEADERS = ['content-encoding', 'content-language', 'content-disposition', 'cache-control']

/** A plain bucket name, without a key or a query. */
const BUCKET_URL = /^\/[a-z0-9][a-z0-9.-]{2,62}$/

const BUCKET_QUERIES = ['encryption', 'location', 'versions']

/** The emulator's S3, patched where it differs from AWS. It handles one request at a time. */
export class ObjectStore {
  readonly #modules: FauxqsModules
  readonly #store: S3Store
  readonly #region: string
  /** The stored headers of each object, by path. */
  readonly #kept = new Map<string, Readonly<Record<string, string>>>()
  #routes: S3Routes | undefined
  #latest: Promise<unknown> = Promise.resolve()

  constructor(modules: FauxqsModules, region: string) {
    this.#region = region
    this.#modules = modules
    this.#store = new modules.S3Store()
    const list = this.#store.listObjects.bind(this.#store)
    this.#store.listObjects = (bucket, options) =>
      listObjects(list(bucket, { maxKeys: Number.MAX_SAFE_INTEGER }).objects, options)
  }

  handle(request: S3Request): Promise<S3Response> {
    const answer = this.#latest.then(() => this.#handle(request))
    this.#latest = answer.catch(() => undefined)
    return answer
  }

  async #handle(request: S3Request): Promise<S3Response> {
    const { pathname, searchParams } = new URL(request.url, 'http://s3')
    const path = decodeURIComponent(pathname)
    // Creating a bucket does not load the routes.
    if (request.method === 'PUT' && BUCKET_URL.test(request.url)) {
      this.#store.createBucket(path.slice(1))
      return { statusCode: 200, headers: { location: path }, body: new Uint8Array() }
    }
    if (BUCKET_QUERIES.some((name) => searchParams.has(name))) {
      const { queryBucket } = await import('./bucket-queries.js')
      return queryBucket(this.#store, this.#region, path.replaceAll('/', ''), searchParams)
    }
    const creates =
      (request.method === 'PUT' && !searchParams.has('uploadId')) ||
      (request.method === 'POST' && searchParams.has('uploads'))
    const refusal = creates ? refusedWrite(request.headers, this.#etag(path)) : undefined
    if (refusal !== undefined) return refusal
    const { statusCode, headers, body } = await this.#route(request)
    if (creates && statusCode === 200) this.#kept.set(path, storedHeaders(request.headers))
    const reads = (request.method === 'GET' || request.method === 'HEAD') && statusCode < 400
    return { statusCode, headers: { ...headers, ...(reads ? this.#kept.get(path) : {}) }, body }
  }

  async #route(request: S3Request): Promise<S3Response> {
    if (this.#routes === undefined) {
      const routes = new S3Routes()
      await this.#modules.addS3Routes(routes, this.#store)
      this.#routes = routes
    }
    return this.#routes.answer(request)
  }

  /** Undefined if there is no such object. */
  #etag(path: string): string | undefined {
    const [, bucket = '', ...key] = path.split('/')
    try {
      return this.#store.getObject(bucket, key.join('/')).etag
    } catch {
      return undefined
    }
  }
}

/** https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes.html */
function refusedWrite(headers: S3Request['headers'], etag: string | undefined): S3Response | undefined {
  if (headers['if-none-match'] === '*' && etag !== undefined) return preconditionFailed('If-None-Match')
  const wanted = headers['if-match']
  if (wanted === undefined) return undefined
  if (etag === undefined)
    return errorResponse(404, '<Code>NoSuchKey</Code><Message>The specified key does not exist.</Message>')
  return String(wanted).replaceAll('"', '') === etag.replaceAll('"', '')
    ? undefined
    : preconditionFailed('If-Match')
}

function preconditionFailed(header: string): S3Response {
  return errorResponse(
    412,
    `<Code>PreconditionFailed</Code><Message>At least one of the pre-conditions you specified did not hold</Message><Condition>${header}</Condition>`,
  )
}

function errorResponse(statusCode: number, members: string): S3Response {
  const body = Buffer.from(`<?xml version="1.0" encoding="UTF-8"?>\n<Error>${members}</Error>`)
  return { statusCode, headers: { 'content-type': 'application/xml' }, body }
}

function storedHeaders(headers: S3Request['headers']): Record<string, string> {
  const kept: Record<string, string> = {}
  for (const name of STORED_HEADERS) {
    // `aws-chunked` describes how the body was sent, not the object's encoding.
    const value = String(headers[name] ?? '').replace(/^aws-chunked(?:,\s*)?/, '')
    if (value !== '') kept[name] = value
  }
  return kept
}

type ListOptions = NonNullable<Parameters<S3Store['listObjects']>[1]>
type ObjectPage = ReturnType<S3Store['listObjects']>

/** https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListObjectsV2.html */
const MAX_KEYS = 1000

/**
 * Returns a page of a bucket's objects, sorted by the bytes of their keys. The emulator sorts by locale but finds the
 * start of the next page by code units, which loses keys between pages.
 */
function listObjects(objects: readonly S3Object[], options: ListOptions = {}): ObjectPage {
  const { prefix = '', delimiter, marker } = options
  const after = options.startAfter ?? marker ?? ''
  const maxKeys = Math.min(options.maxKeys ?? MAX_KEYS, MAX_KEYS)
  const page: S3Object[] = []
  const prefixes = new Set<string>()
  /** Prefixes that come after the latest object. */
  let trailing: string[] = []
  for (const object of [...objects].sort((one, other) => compareKeys(one.key, other.key))) {
    const { key } = object
    if (!key.startsWith(prefix)) continue
    const common = commonPrefix(key, prefix, delimiter)
    if (compareKeys(common ?? key, after) <= 0 || (common !== undefined && prefixes.has(common))) continue
    if (page.length + prefixes.size >= maxKeys) {
      // The next page begins after the latest object, so prefixes after it belong there.
      if (page.length > 0) for (const moved of trailing) prefixes.delete(moved)
      return { objects: page, commonPrefixes: [...prefixes], isTruncated: true }
    }
    if (common === undefined) {
      page.push(object)
      trailing = []
    } else {
      prefixes.add(common)
      trailing.push(common)
    }
  }
  return { objects: page, commonPrefixes: [...prefixes], isTruncated: false }
}

function commonPrefix(key: string, prefix: string, delimiter: string | undefined): string | undefined {
  if (delimiter === undefined || delimiter === '') return undefined
  const end = key.indexOf(delimiter, prefix.length)
  return end === -1 ? undefined : key.slice(0, end + delimiter.length)
}

function compareKeys(one: string, other: string): number {
  return Buffer.compare(Buffer.from(one), Buffer.from(other))
}
