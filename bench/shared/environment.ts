import { ENVIRONMENT } from '../../lib/environment.js'
import { SWEEPER_VARIABLES } from '../../test/support/delivery/variables.js'

export const TABLE_NAME = 'bench'

/** The source of every benchmark event. */
export const SOURCE = 'bench'

export const EVENT_BUS_ARN = 'arn:aws:events:eu-west-1:111122223333:event-bus/bench'
export const CUSTOM_BUS_ARN =
  'arn:aws:events:eu-west-1:111122223333:event-busv2/bench/abcdefghijklmnopqrstuvwxy'

/** The configuration for an SDK client that calls the benchmark's services. */
export function clientConfig(endpoint: string): {
  readonly endpoint: string
  readonly region: string
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string }
} {
  return {
    endpoint,
    region: 'eu-west-1',
    credentials: { accessKeyId: 'BENCH', secretAccessKey: 'bench' },
  }
}

interface Deployment {
  /** Whether published rows go to an archive. @default false */
  readonly hasArchive?: boolean
  /** @default TABLE_NAME */
  readonly tableName?: string
}

/**
 * The default environment variables that the constructs set, plus the services' endpoint. Every function gets the same
 * set, which is more than it needs.
 */
export function functionVariables(
  endpoint: string,
  { hasArchive = false, tableName = TABLE_NAME }: Deployment = {},
): Readonly<Record<string, string>> {
  return {
    ...SWEEPER_VARIABLES,
    AWS_ENDPOINT_URL: endpoint,
    // The engine keeps separate tables for each access key.
    AWS_ACCESS_KEY_ID: 'BENCH',
    AWS_SECRET_ACCESS_KEY: 'bench',
    [ENVIRONMENT.name]: 'bench',
    [ENVIRONMENT.tableName]: tableName,
    [ENVIRONMENT.inboxTableName]: tableName,
    [ENVIRONMENT.source]: SOURCE,
    [ENVIRONMENT.eventBusArn]: EVENT_BUS_ARN,
    [ENVIRONMENT.deadLetterQueueUrl]: `${endpoint}/111122223333/dead-letters`,
    ...(hasArchive
      ? { [ENVIRONMENT.archiveBucket]: 'bench', [ENVIRONMENT.archiveBucketOwner]: '111122223333' }
      : {}),
  }
}
