import { ENVIRONMENT } from '../../../lib/environment.js'

/** The environment variables that the construct sets on the relay. */
export const RELAY_VARIABLES: Readonly<Record<string, string>> = {
  [ENVIRONMENT.name]: 'shop-outbox',
  [ENVIRONMENT.tableName]: 'shop-table',
  [ENVIRONMENT.partitionKey]: 'pk',
  [ENVIRONMENT.sortKey]: 'sk',
  [ENVIRONMENT.ttlAttribute]: 'expiresAt',
  [ENVIRONMENT.eventBusArn]: 'arn:aws:events:eu-west-1:111122223333:event-bus/shop',
  [ENVIRONMENT.deadLetterQueueUrl]: 'https://sqs.eu-west-1.amazonaws.com/111122223333/dead-letters',
  [ENVIRONMENT.retentionSeconds]: '604800',
  [ENVIRONMENT.strictOrder]: 'false',
  [ENVIRONMENT.source]: 'shop',
  [ENVIRONMENT.consumedSources]: '[]',
  AWS_REGION: 'eu-west-1',
  AWS_ACCESS_KEY_ID: 'test',
  AWS_SECRET_ACCESS_KEY: 'test',
}

/** The environment variables that the construct sets on the sweeper. */
export const SWEEPER_VARIABLES: Readonly<Record<string, string>> = {
  ...RELAY_VARIABLES,
  [ENVIRONMENT.backoffBaseSeconds]: '60',
  [ENVIRONMENT.backoffCapSeconds]: '900',
  [ENVIRONMENT.relayMappingId]: '01234567-89ab-4def-8123-456789abcdef',
  [ENVIRONMENT.relayTimeoutSeconds]: '60',
  [ENVIRONMENT.graceSeconds]: '4500',
  [ENVIRONMENT.leaseSeconds]: '120',
  [ENVIRONMENT.giveUpAfterSeconds]: '86400',
  [ENVIRONMENT.maxPublishRate]: '',
}
