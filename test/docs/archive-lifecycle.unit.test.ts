import { App, Duration, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { Bucket } from 'aws-cdk-lib/aws-s3'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { archivePrefix } from '../../lib/store/layout.js'
import { runSample, sampleWith } from './stack-samples.js'

interface LifecycleRule {
  readonly TagFilters?: unknown
  readonly ExpirationInDays?: number
}

function rulesWithTags(stack: Stack): LifecycleRule[] {
  return Object.values(Template.fromStack(stack).findResources('AWS::S3::Bucket'))
    .flatMap(({ Properties }): LifecycleRule[] => Properties.LifecycleConfiguration.Rules)
    .filter(({ TagFilters }) => TagFilters !== undefined)
}

it("the rules in docs/keys-and-networks.md expire a rewritten object when the outbox's own bucket would", () => {
  const source = 'shop.orders'
  const builtIn = new Stack(new App(), 'Shop')
  new TransactionalOutbox(builtIn, 'Outbox', { source, archive: true, keepArchiveFor: Duration.days(365) })

  const stack = new Stack(new App(), 'Shop')
  const bucket = new Bucket(stack, 'Archive')
  const outbox = new TransactionalOutbox(stack, 'Outbox', { source, archive: bucket })
  runSample(stack, sampleWith('docs/keys-and-networks.md', 'addLifecycleRule'), { bucket, outbox })

  const expected = rulesWithTags(builtIn).map(({ TagFilters, ExpirationInDays }) => ({
    Prefix: archivePrefix(outbox.outboxName),
    TagFilters,
    ExpirationInDays,
  }))
  expect(expected).toHaveLength(52)
  expect(rulesWithTags(stack)).toMatchObject(expected)
})
