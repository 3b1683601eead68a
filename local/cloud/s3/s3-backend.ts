import { LocalCloudError } from '../core/errors.js'
import type { ResourceProvider } from '../core/resource-provider.js'
import type { Fauxqs } from '../fauxqs/start-fauxqs.js'
import type { Backend } from '../gateway/backend.js'

/** Serves S3's path-style API from the emulator. */
export function s3Backend(fauxqs: Fauxqs): Backend {
  return {
    service: 's3',
    handle: (_call, { method, url, headers, body }) =>
      fauxqs.s3({ method, url: `${url.pathname}${url.search}`, headers, body }),
  }
}

/** `Ref` is the bucket's name. */
export function bucketProvider(fauxqs: Fauxqs, region: string): ResourceProvider {
  const send = (method: string, name: string): ReturnType<Fauxqs['s3']> =>
    fauxqs.s3({ method, url: `/${encodeURIComponent(name)}`, headers: {}, body: Buffer.alloc(0) })
  return {
    type: 'AWS::S3::Bucket',
    namedBy: ['BucketName'],
    // The emulator uses no other property.
    update: async (_resource, existing) => existing,
    provision: async ({ properties, generatedName }) => {
      const name = String(properties['BucketName'] ?? generatedName.toLowerCase())
      const { statusCode } = await send('PUT', name)
      if (statusCode >= 400) throw new LocalCloudError(`the S3 emulator rejected the bucket name '${name}'.`)
      return {
        ref: name,
        attributes: {
          Arn: `arn:aws:s3:::${name}`,
          DomainName: `${name}.s3.amazonaws.com`,
          DualStackDomainName: `${name}.s3.dualstack.${region}.amazonaws.com`,
          WebsiteURL: `http://${name}.s3-website.${region}.amazonaws.com`,
          RegionalDomainName: `${name}.s3.${region}.amazonaws.com`,
        },
        delete: async () => {
          if ((await send('DELETE', name)).statusCode === 409)
            throw new LocalCloudError(`the bucket '${name}' is not empty. Delete its objects first.`)
        },
      }
    },
  }
}
