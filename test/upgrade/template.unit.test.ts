import { fullDiff, ResourceImpact } from '@aws-cdk/cloudformation-diff'
import { Template } from 'aws-cdk-lib/assertions'
import { describe, expect, it } from 'vitest'
import { recordTemplate } from '../../scripts/record-release/record-template.js'
import { recordedStack } from '../../scripts/record-release/recorded-stack.js'
import { RELEASES, recorded } from '../support/earlier-releases.js'

/** These hold data or a stream position. */
const STATEFUL = new Set([
  'AWS::DynamoDB::GlobalTable',
  'AWS::DynamoDB::Table',
  'AWS::Events::Archive',
  'AWS::Events::EventBus',
  'AWS::KMS::Key',
  'AWS::Lambda::EventSourceMapping',
  'AWS::S3::Bucket',
  'AWS::SQS::Queue',
])

const HARMS = new Set([
  ResourceImpact.MAY_REPLACE,
  ResourceImpact.WILL_DESTROY,
  ResourceImpact.WILL_ORPHAN,
  ResourceImpact.WILL_REPLACE,
])

/** These keep a resource when its stack is deleted, or when it is replaced. */
const RETENTION_POLICIES = ['DeletionPolicy', 'UpdateReplacePolicy']

/**
 * Returns `<logical ID>: <impact>` for each stateful resource that an update would remove, replace or stop retaining.
 */
function harmfulChanges(before: object, after: object): string[] {
  return Object.entries(fullDiff(before, after).resources.changes).flatMap(([id, change]) => {
    const { oldResourceType, changeImpact, oldValue, newValue } = change
    if (oldResourceType === undefined || !STATEFUL.has(oldResourceType)) return []
    if (change.resourceTypeChanged || HARMS.has(changeImpact)) return [`${id}: ${changeImpact}`]
    return RETENTION_POLICIES.filter((policy) => oldValue?.[policy] !== newValue?.[policy]).map(
      (policy) => `${id}: other ${policy}`,
    )
  })
}

type Resources = Record<
  string,
  { Type: string; Properties: Record<string, unknown>; DeletionPolicy?: string }
>

const present = Template.fromStack(recordedStack()).toJSON()
const releases = RELEASES.map((version) => ({
  version,
  template: JSON.parse(recorded(version, 'template.json')),
}))
/** Roles and alarms are left out, because they make the comparison slow and these tests don't change them. */
const few: typeof present = {
  ...present,
  Resources: Object.fromEntries(
    Object.entries(resourcesOf(present)).filter(([, { Type }]) => !/::(IAM|CloudWatch)::/.test(Type)),
  ),
}

it('there is a release to upgrade from', () => {
  expect(releases).not.toEqual([])
})

it('a newly recorded template is the one that the constructs synthesise', async () => {
  expect(JSON.parse(await recordTemplate())).toEqual(present)
})

describe.each(releases)('an upgrade from $version', ({ template }) => {
  it('keeps every resource that holds data or a stream position', () => {
    expect(harmfulChanges(template, present)).toEqual([])
  })
})

it('an app has gained no resource since 0.4.0', () => {
  const released = resourcesOf(JSON.parse(recorded('0.4.0', 'template.json')))
  expect(Object.keys(resourcesOf(present)).filter((id) => !(id in released))).toEqual([])
})

describe('the upgrade check reports', () => {
  it.each<[string, string, (resources: Resources) => void]>([
    [
      'a table with a new logical ID',
      'PlainTable\\w+: WILL_ORPHAN',
      (resources) => {
        const id = idOf(resources, 'PlainTable')
        resources['PlainOrders'] = of(resources, 'PlainTable')
        delete resources[id]
      },
    ],
    [
      'a table with a new key',
      'PlainTable\\w+: WILL_REPLACE',
      (resources) => {
        of(resources, 'PlainTable').Properties['KeySchema'] = [{ AttributeName: 'id', KeyType: 'HASH' }]
      },
    ],
    [
      'a table that is no longer retained',
      'PlainTable\\w+: other DeletionPolicy',
      (resources) => {
        of(resources, 'PlainTable').DeletionPolicy = 'Delete'
      },
    ],
    [
      'a removed queue',
      'OrdersStandardQueue\\w+: WILL_ORPHAN',
      (resources) => {
        delete resources[idOf(resources, 'OrdersStandardQueue')]
      },
    ],
    [
      'a queue that becomes FIFO',
      'OrdersStandardQueue\\w+: WILL_REPLACE',
      (resources) => {
        of(resources, 'OrdersStandardQueue').Properties['FifoQueue'] = true
      },
    ],
    [
      'a queue that gets a name',
      'PlainDeadLetterQueue\\w+: WILL_REPLACE',
      (resources) => {
        of(resources, 'PlainDeadLetterQueue').Properties['QueueName'] = 'dead-letters'
      },
    ],
    [
      'a mapping that reads another stream',
      'PlainRelayMapping\\w+: WILL_REPLACE',
      (resources) => {
        of(resources, 'PlainRelayMapping').Properties['EventSourceArn'] =
          'arn:aws:dynamodb:eu-west-1:1:table/a'
      },
    ],
    [
      'a mapping with another starting position',
      'PlainRelayMapping\\w+: WILL_REPLACE',
      (resources) => {
        of(resources, 'PlainRelayMapping').Properties['StartingPosition'] = 'LATEST'
      },
    ],
    [
      'a bus with another name',
      'PlainEventBus\\w+: WILL_REPLACE',
      (resources) => {
        of(resources, 'PlainEventBus').Properties['Name'] = 'orders'
      },
    ],
    [
      'an archive of another bus',
      'OrdersEventArchive\\w+: WILL_REPLACE',
      (resources) => {
        of(resources, 'OrdersEventArchive').Properties['SourceArn'] = 'arn:aws:events:eu-west-1:1:event-bus/a'
      },
    ],
    [
      'a bucket that becomes a table',
      'OrdersArchive\\w+: WILL_REPLACE',
      (resources) => {
        of(resources, 'OrdersArchive').Type = 'AWS::DynamoDB::Table'
      },
    ],
  ])('%s', (_, harm, change) => {
    expect(harmfulChanges(few, changed(change))).toContainEqual(expect.stringMatching(`^${harm}$`))
  })
})

describe('the upgrade check allows', () => {
  it.each<[string, (resources: Resources) => void]>([
    [
      'new function code',
      (resources) => {
        of(resources, 'PlainRelay').Properties['Code'] = { S3Bucket: 'assets', S3Key: 'of-another-hash.zip' }
      },
    ],
    [
      'a change that needs no replacement',
      (resources) => {
        of(resources, 'PlainRelayMapping').Properties['BatchSize'] = 50
        of(resources, 'PlainDeadLetterQueue').Properties['VisibilityTimeout'] = 60
      },
    ],
    [
      'a new resource',
      (resources) => {
        resources['Another'] = { Type: 'AWS::SQS::Queue', Properties: {} }
      },
    ],
  ])('%s', (_, change) => {
    expect(harmfulChanges(few, changed(change))).toEqual([])
  })
})

function changed(change: (resources: Resources) => void): typeof present {
  const template = structuredClone(few)
  change(resourcesOf(template))
  return template
}

function resourcesOf(template: typeof present): Resources {
  return template['Resources']
}

function of(resources: Resources, prefix: string): Resources[string] {
  const found = resources[idOf(resources, prefix)]
  if (found === undefined) throw new Error(`No resource begins with ${prefix}`)
  return found
}

/** Finds the logical ID that consists of this prefix and a hash. */
function idOf(resources: Resources, prefix: string): string {
  return Object.keys(resources).find((id) => new RegExp(`^${prefix}[0-9A-F]{8}$`).test(id)) ?? prefix
}
