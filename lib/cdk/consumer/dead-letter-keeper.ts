import type { IKey } from 'aws-cdk-lib/aws-kms'
import { Bucket, type IBucket } from 'aws-cdk-lib/aws-s3'
import type { Construct } from 'constructs'
import { KEPT_PREFIX } from '../../store/layout.js'
import { privateBucket } from '../bucket.js'
import type { ConsumerRetrySettings } from './retry.js'

/**
 * The lifecycle rule counts from the move, so the keeper deletes a letter sooner. The rule still applies after the stack
 * is deleted.
 */
export function deadLetterBucket(
  scope: Construct,
  { keepDeadLettersFor: expiration }: ConsumerRetrySettings,
  encryptionKey: IKey | undefined,
): IBucket {
  return new Bucket(scope, 'DeadLetterBucket', {
    ...privateBucket(encryptionKey),
    lifecycleRules: expiration && [{ id: 'keep-dead-letters-for', prefix: KEPT_PREFIX, expiration }],
  })
}
