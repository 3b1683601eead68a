import { fullDiff, ResourceImpact } from '@aws-cdk/cloudformation-diff'
import { Template } from 'aws-cdk-lib/assertions'
import { describe, expect, it } from 'vitest'
import { recordTemplate } from '../../scripts/record-release/record-template.js'
import { recordedStack } from '../../scripts/record-release/recorded-stack.js'
import { RELEASES, recorded } from '../support/earlier-releases.js'

/** What has data, or a place in a stream. */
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

/** By which a resource outlives its stack, or the one that takes its place. */
const KEEPERS = ['DeletionPolicy', 'UpdateReplacePolicy']

/**
 * What an update of a stack would take from those who have it: `<logical id>: <impact>` of each stateful resource that would be
 * removed or replaced, or is no longer kept when the stack is deleted.
 */
function upgradeHarm(before: object, after: object): string[] {
  return Object.entries(fullDiff(before, after).resources.changes).flatMap(([id, change]) => {
    const { oldResourceType, changeImpact, oldValue, newValue } = change
    if (oldResourceType === undefined || !STATEFUL.has(oldResourceType)) return []
    if (change.resourceTypeChanged || HARMS.has(changeImpact)) return [`${id}: ${changeImpact}`]
    return KEEPERS.filter((keeper) => oldValue?.[keeper] !== newValue?.[keeper]).map(
      (keeper) => `${id}: other ${keeper}`,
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
/** Roles and alarms take most of the time of a comparison, and nothing is changed in them here. */
const few: typeof present = {
  ...present,
  Resources: Object.fromEntries(
    Object.entries(resourcesOf(present)).filter(([, { Type }]) => !/::(IAM|CloudWatch)::/.test(Type)),
  ),
}

it('there is a release to upgrade from', () => {
  expect(releases).not.toEqual([])
})

it('what is recorded is what the constructs make', async () => {
  expect(JSON.parse(await recordTemplate())).toEqual(present)
})

describe.each(releases)('an upgrade from $version', ({ template }) => {
  it('keeps whatever has data, and the place in the stream', () => {
    expect(upgradeHarm(template, present)).toEqual([])
  })
})

describe('an upgrade would be stopped by', () => {
  it.each<[string, string, (resources: Resources) => void]>([
    [
      'a table of another logical id',
      'PlainTable\\w+: WILL_ORPHAN',
      (resources) => {
        const id = idOf(resources, 'PlainTable')
        resources['PlainOrders'] = of(resources, 'PlainTable')
        delete resources[id]
      },
    ],
    [
      "a table's other key",
      'PlainTable\\w+: WILL_REPLACE',
      (resources) => {
        of(resources, 'PlainTable').Properties['KeySchema'] = [{ AttributeName: 'id', KeyType: 'HASH' }]
      },
    ],
    [
      'a table that goes with its stack',
      'PlainTable\\w+: other DeletionPolicy',
      (resources) => {
        of(resources, 'PlainTable').DeletionPolicy = 'Delete'
      },
    ],
    [
      'a queue that is gone',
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
      'a queue with a name',
      'PlainDeadLetterQueue\\w+: WILL_REPLACE',
      (resources) => {
        of(resources, 'PlainDeadLetterQueue').Properties['QueueName'] = 'dead-letters'
      },
    ],
    [
      'a mapping of another stream',
      'PlainRelayMapping\\w+: WILL_REPLACE',
      (resources) => {
        of(resources, 'PlainRelayMapping').Properties['EventSourceArn'] =
          'arn:aws:dynamodb:eu-west-1:1:table/a'
      },
    ],
    [
      'a mapping that begins elsewhere',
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
    expect(upgradeHarm(few, changed(change))).toContainEqual(expect.stringMatching(`^${harm}$`))
  })
})

describe('an upgrade may', () => {
  it.each<[string, (resources: Resources) => void]>([
    [
      'bring other code',
      (resources) => {
        of(resources, 'PlainRelay').Properties['Code'] = { S3Bucket: 'assets', S3Key: 'of-another-hash.zip' }
      },
    ],
    [
      'change what can be changed',
      (resources) => {
        of(resources, 'PlainRelayMapping').Properties['BatchSize'] = 50
        of(resources, 'PlainDeadLetterQueue').Properties['VisibilityTimeout'] = 60
      },
    ],
    [
      'make something new',
      (resources) => {
        resources['Another'] = { Type: 'AWS::SQS::Queue', Properties: {} }
      },
    ],
  ])('%s', (_, change) => {
    expect(upgradeHarm(few, changed(change))).toEqual([])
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

/** The logical id that is the prefix and a hash. */
function idOf(resources: Resources, prefix: string): string {
  return Object.keys(resources).find((id) => new RegExp(`^${prefix}[0-9A-F]{8}$`).test(id)) ?? prefix
}
