import XmlBuilder from 'fast-xml-builder'
import type { S3Response } from '../worker-message.js'
import type { S3Store } from './fauxqs-modules.js'

const XML = new XmlBuilder({ ignoreAttributes: false })
const NAMESPACE = 'http://s3.amazonaws.com/doc/2006-03-01/'

/** Handles the bucket queries that the emulator lacks: GetBucketLocation, GetBucketEncryption and ListObjectVersions. */
export function queryBucket(
  store: S3Store,
  region: string,
  bucket: string,
  query: URLSearchParams,
): S3Response {
  if (!store.hasBucket(bucket))
    return xml({ Error: { Code: 'NoSuchBucket', Message: `There is no bucket '${bucket}'.` } }, 404)
  if (query.has('location'))
    return xml({
      LocationConstraint: { '@_xmlns': NAMESPACE, '#text': region === 'us-east-1' ? '' : region },
    })
  if (query.has('versions')) return listVersions(store, bucket, query)
  return xml({
    ServerSideEncryptionConfiguration: {
      Rule: { ApplyServerSideEncryptionByDefault: { SSEAlgorithm: 'AES256' } },
    },
  })
}

/** Local buckets keep no history. Like an unversioned bucket on AWS, they list each object with the version `null`. */
function listVersions(store: S3Store, bucket: string, query: URLSearchParams): S3Response {
  const { objects, isTruncated } = store.listObjects(bucket, {
    prefix: query.get('prefix') ?? '',
    marker: query.get('key-marker') ?? '',
    ...(query.has('max-keys') ? { maxKeys: Number(query.get('max-keys')) } : {}),
  })
  return xml({
    ListVersionsResult: {
      Name: bucket,
      IsTruncated: isTruncated,
      ...(isTruncated ? { NextKeyMarker: objects.at(-1)?.key, NextVersionIdMarker: 'null' } : {}),
      Version: objects.map(({ key, etag, contentLength, lastModified }) => ({
        Key: key,
        VersionId: 'null',
        IsLatest: true,
        ETag: etag,
        Size: contentLength,
        LastModified: lastModified.toISOString(),
      })),
    },
  })
}

function xml(content: object, statusCode = 200): S3Response {
  return { statusCode, headers: { 'content-type': 'application/xml' }, body: Buffer.from(XML.build(content)) }
}
