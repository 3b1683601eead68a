import { devNull } from 'node:os'
import type { AccessKey } from './access-keys.js'

/** The environment variables that make an AWS SDK call the local cloud, and sign with this key only. */
export function sdkVariables(endpoint: string, region: string, key: AccessKey): Record<string, string> {
  return {
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: region,
    AWS_DEFAULT_REGION: region,
    AWS_ACCESS_KEY_ID: key.accessKeyId,
    AWS_SECRET_ACCESS_KEY: key.secretAccessKey,
    // Otherwise the SDK would read the developer's profile, which belongs to a real account.
    AWS_CONFIG_FILE: devNull,
    AWS_SHARED_CREDENTIALS_FILE: devNull,
    AWS_EC2_METADATA_DISABLED: 'true',
  }
}
