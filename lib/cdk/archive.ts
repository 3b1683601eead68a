import { Duration, Stack } from 'aws-cdk-lib'
import type { ITable } from 'aws-cdk-lib/aws-dynamodb'
import { Archive, CfnArchive, CfnEventBus, type IEventBus } from 'aws-cdk-lib/aws-events'
import { Grant, type IGrantable, PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import type { IKey } from 'aws-cdk-lib/aws-kms'
import { Bucket, type IBucket, type LifecycleRule, StorageClass } from 'aws-cdk-lib/aws-s3'
import type { Construct, IConstruct } from 'constructs'
import { PART } from '../deployed-names.js'
import { AGE_TAG, ageSteps, archivePrefix } from '../store/layout.js'
import { privateBucket } from './bucket.js'
import { finalBusName, noOutboxReplay } from './bus.js'
import { allowDescribeKey } from './encryption-key.js'
import { resourceOf } from './synth/resource-type.js'
import {
  DAY_SECONDS,
  NO_MAXIMUM,
  seconds,
  validateDuration,
  validateEnvironment,
} from './synth/validation.js'
import { ONLY_OUTBOX_KEYS } from './table/access.js'

/** Objects move to cheaper storage after this time. Replays read them soon after they are written, or hardly ever. */
const INFREQUENT_ACCESS_AFTER: Duration = Duration.days(90)

/**
 * Glacier Instant Retrieval charges for at least this many days.
 * https://docs.aws.amazon.com/AmazonS3/latest/userguide/lifecycle-transition-general-considerations.html
 */
const MIN_GLACIER_DAYS = 90

interface ArchiveProps {
  readonly archive?: boolean | IBucket
  readonly keepArchiveFor?: Duration
  readonly encryptionKey?: IKey
}

/** Returns the bucket for published events. A bucket that we create is kept when the stack is deleted. */
export function archiveBucket(
  scope: Construct,
  { archive, keepArchiveFor, encryptionKey }: ArchiveProps,
): IBucket | undefined {
  if (archive === undefined || archive === false) return undefined
  if (archive !== true) return archive
  return new Bucket(scope, PART.archive, {
    ...privateBucket(encryptionKey),
    lifecycleRules: lifecycleRules(keepArchiveFor),
  })
}

function lifecycleRules(expiration: Duration | undefined): LifecycleRule[] {
  const cheaper = {
    id: 'cheaper-when-hardly-read',
    transitions: [
      { storageClass: StorageClass.GLACIER_INSTANT_RETRIEVAL, transitionAfter: INFREQUENT_ACCESS_AFTER },
    ],
  }
  if (expiration === undefined) return [cheaper]
  // If someone turns versioning on, an expired object only becomes an old version.
  const expiry = { id: 'keep-archive-for', expiration, noncurrentVersionExpiration: Duration.days(1) }
  const isWorthMoving = expiration.toDays() >= INFREQUENT_ACCESS_AFTER.toDays() + MIN_GLACIER_DAYS
  // For objects that an erasure has rewritten. If several rules match, S3 takes the earliest expiry.
  // https://docs.aws.amazon.com/AmazonS3/latest/userguide/lifecycle-conflicts.html
  const rewritten = ageSteps().map((age) => ({
    id: `rewritten-after-${age}-days`,
    tagFilters: { [AGE_TAG]: String(age) },
    // An object can be older than the limit, because S3 was late or the limit was lowered.
    expiration: Duration.days(Math.max(1, expiration.toDays() - age)),
  }))
  return [...(isWorthMoving ? [cheaper] : []), expiry, ...rewritten]
}

export function validateArchive(scope: IConstruct, { archive, keepArchiveFor }: ArchiveProps): string[] {
  const errors = validateBucketRegion(scope, archive)
  if (keepArchiveFor === undefined) return errors
  if (archive === true) return validateDays('keepArchiveFor', keepArchiveFor)
  const fix = archive
    ? 'For your own bucket, add a lifecycle rule to it instead'
    : 'Without an archive, use `retention`'
  return [...errors, `Expected \`archive: true\` with \`keepArchiveFor\`. ${fix}.`]
}

/**
 * The bucket must be in the outbox's Region, but may be in another account.
 * https://docs.aws.amazon.com/AmazonS3/latest/userguide/Redirects.html
 */
function validateBucketRegion(scope: IConstruct, archive: boolean | IBucket | undefined): string[] {
  if (typeof archive !== 'object') return []
  return validateEnvironment(scope, {
    path: 'archive',
    resource: archive,
    whose: 'the outbox',
    places: ['region'],
    fix: (here, there) => `Pass a bucket in ${here}, and have S3 replicate it to ${there}.`,
  })
}

interface ArchiveResources {
  readonly table: ITable
  readonly archiveBucket?: IBucket
  readonly outboxName: string
}

/** Allows adding the outbox's objects and deleting its rows. Nothing in the bucket can be read or deleted. */
export function grantArchive(
  grantee: IGrantable,
  { table, archiveBucket, outboxName }: ArchiveResources,
): void {
  if (archiveBucket === undefined) return
  Grant.addToPrincipal({
    grantee,
    actions: ['s3:PutObject'],
    resourceArns: [archiveBucket.arnForObjects(`${archivePrefix(outboxName)}*`)],
  })
  archiveBucket.encryptionKey?.grant(grantee, 'kms:GenerateDataKey')
  Grant.addToPrincipal({
    grantee,
    actions: ['dynamodb:PartiQLDelete'],
    resourceArns: [table.tableArn],
    conditions: ONLY_OUTBOX_KEYS,
  })
}

/** Settings of the EventBridge archive, which EventBridge's replays read from. */
export interface EventArchiveProps {
  /**
   * How long EventBridge keeps the events: whole days, from 1.
   * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-archive.html
   * @default - forever
   */
  readonly retention?: Duration
}

export function validateEventArchive(
  scope: IConstruct,
  { eventArchive, eventBus }: { readonly eventArchive?: EventArchiveProps; readonly eventBus?: IEventBus },
): string[] {
  if (eventArchive === undefined) return []
  const errors = validateDays('eventArchive.retention', eventArchive.retention)
  if (eventBus === undefined) return errors
  // An archive is a rule on the bus, and a rule must be in the same account as its bus.
  const elsewhere = validateEnvironment(scope, {
    path: 'eventBus',
    resource: eventBus,
    whose: 'the outbox',
    places: ['account'],
    fix: (_, there) =>
      `An archive must be in the same account as its bus. Leave \`eventArchive\` out, and create the archive in ${there}.`,
  })
  return [...errors, ...elsewhere]
}

/** S3 and EventBridge count whole days. EventBridge treats 0 as forever. */
function validateDays(path: string, retention: Duration | undefined): string[] {
  if (retention === undefined) return []
  const errors = validateDuration(
    path,
    retention,
    DAY_SECONDS,
    NO_MAXIMUM,
    'leave it out to keep events forever',
  )
  if (errors.length > 0 || seconds(retention) % DAY_SECONDS === 0) return errors
  return [`Expected \`${path}\` to be whole days, got \`${seconds(retention)}\` seconds`]
}

interface ArchivedBus {
  readonly eventBus: IEventBus
  readonly source: string
  readonly sources: readonly string[]
  readonly encryptionKey?: IKey
}

/** Archives the outbox's events. Replays are excluded, because their events are already there. */
export function eventArchive(
  scope: Construct,
  { retention }: EventArchiveProps,
  { eventBus, source, sources, encryptionKey }: ArchivedBus,
): Archive {
  const archive = new Archive(scope, 'EventArchive', {
    sourceEventBus: eventBus,
    description: `Events of the outbox with the source ${source}`,
    // EventBridge adds the clause that excludes its own replays.
    eventPattern: { source: [...sources], ...noOutboxReplay() },
    retention,
  })
  if (encryptionKey !== undefined) encrypt(archive, eventBus, encryptionKey)
  return archive
}

/**
 * The construct's `kmsKey` prop is not used. It would make the key's policy refer to the bus, which is a cycle if the
 * bus uses the same key.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/encryption-archives.html
 */
function encrypt(archive: Archive, eventBus: IEventBus, key: IKey): void {
  const resource = resourceOf(archive, CfnArchive)
  if (resource !== undefined) resource.kmsKeyIdentifier = key.keyArn
  key.addToResourcePolicy(
    new PolicyStatement({
      principals: [new ServicePrincipal('events.amazonaws.com')],
      actions: ['kms:Decrypt', 'kms:GenerateDataKey', 'kms:ReEncrypt*'],
      resources: ['*'],
      conditions: { StringEquals: { 'kms:EncryptionContext:aws:events:event-bus:arn': namedArn(eventBus) } },
    }),
  )
  allowDescribeKey(key)
}

/** Builds the ARN from the name for a bus of this app. An imported bus keeps its given ARN. */
function namedArn(eventBus: IEventBus): string {
  const resource = resourceOf(eventBus, CfnEventBus)
  return resource !== undefined
    ? Stack.of(eventBus).formatArn({
        service: 'events',
        resource: 'event-bus',
        resourceName: finalBusName(eventBus, resource.name),
      })
    : eventBus.eventBusArn
}
