import { fullDiff, ResourceImpact } from '@aws-cdk/cloudformation-diff'
import { describe, expect, it } from 'vitest'
import {
  type RecordedResources,
  type Resources,
  recordResources,
} from '../../scripts/record-release/record-resources.js'
import { recordingsOf } from '../support/earlier-releases.js'

const HARMS = new Set([
  ResourceImpact.MAY_REPLACE,
  ResourceImpact.WILL_DESTROY,
  ResourceImpact.WILL_ORPHAN,
  ResourceImpact.WILL_REPLACE,
])

/** These keep a resource when its stack is deleted, or when it is replaced. */
const RETENTION_POLICIES = ['DeletionPolicy', 'UpdateReplacePolicy']

/** Returns `<logical ID>: <impact>` for each resource that an update would remove, replace or stop retaining. */
function harmfulChanges(before: Resources, after: Resources): string[] {
  return Object.entries(fullDiff({ Resources: before }, { Resources: after }).resources.changes).flatMap(
    ([id, change]) => {
      const { oldResourceType, changeImpact, oldValue, newValue } = change
      if (oldResourceType === undefined) return []
      if (change.resourceTypeChanged || HARMS.has(changeImpact)) return [`${id}: ${changeImpact}`]
      return RETENTION_POLICIES.filter((policy) => oldValue?.[policy] !== newValue?.[policy]).map(
        (policy) => `${id}: other ${policy}`,
      )
    },
  )
}

const today: RecordedResources = JSON.parse(await recordResources())
const shop = today.stacks['Shop'] ?? {}

// The consumers of 0.15.0's recording had no definitions. They keep their queues and inboxes when they get one.
const releasedStacks = recordingsOf<RecordedResources>('resources.json').flatMap(({ version, stacks }) =>
  Object.entries(stacks).map(([name, resources]) => ({ version, name, resources })),
)

it.each(releasedStacks)(
  'the stack $name of $version keeps every resource that holds data',
  ({ name, resources }) => {
    expect(resources).not.toEqual({})
    expect(harmfulChanges(resources, today.stacks[name] ?? {})).toEqual([])
  },
)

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
    expect(harmfulChanges(shop, changed(change))).toContainEqual(expect.stringMatching(`^${harm}$`))
  })
})

describe('the upgrade check allows', () => {
  it.each<[string, (resources: Resources) => void]>([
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
    expect(harmfulChanges(shop, changed(change))).toEqual([])
  })
})

function changed(change: (resources: Resources) => void): Resources {
  const resources = structuredClone(shop)
  change(resources)
  return resources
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
