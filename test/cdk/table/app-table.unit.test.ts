import { CfnParameter, type Stack } from 'aws-cdk-lib'
import { AttributeType, ProjectionType, StreamViewType, Table, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { OUTBOX_INDEX } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { messageOf, resource, setUpOutboxStack, warningsOf } from '../../support/cdk/outbox-stack.js'

const STRING = AttributeType.STRING

const pk = { name: 'pk', type: STRING }

const sk = { name: 'sk', type: STRING }

const suitable = {
  partitionKey: pk,
  sortKey: sk,
  timeToLiveAttribute: 'expiresAt',
  dynamoStream: StreamViewType.NEW_IMAGE,
  globalSecondaryIndexes: [OUTBOX_INDEX],
}

describe('a suitable table of this app', () => {
  it('can be a TableV2 with new and old images, and other indexes', () => {
    const { template } = setUpOutboxStack((stack) => ({
      table: new TableV2(stack, 'Orders', {
        ...suitable,
        dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES,
        globalSecondaryIndexes: [
          { indexName: 'by-status', partitionKey: { name: 'status', type: AttributeType.NUMBER } },
          OUTBOX_INDEX,
        ],
      }),
    }))
    template().resourceCountIs('AWS::DynamoDB::GlobalTable', 1)
  })

  it('can be a Table that gets its index after the outbox is created', () => {
    let table: Table | undefined
    const { template } = setUpOutboxStack((stack) => {
      table = new Table(stack, 'Orders', {
        partitionKey: pk,
        sortKey: sk,
        timeToLiveAttribute: 'expiresAt',
        stream: StreamViewType.NEW_IMAGE,
      })
      return { table }
    })
    table?.addGlobalSecondaryIndex(OUTBOX_INDEX)
    const { EventSourceArn } = resource(
      template(),
      'AWS::Lambda::EventSourceMapping',
      'OutboxRelayMapping',
    ).Properties
    expect(EventSourceArn).toEqual({ 'Fn::GetAtt': [expect.stringMatching(/^Orders/), 'StreamArn'] })
  })
})

describe('an unsuitable table of this app', () => {
  it.each<[string, (stack: Stack) => Table | TableV2, string]>([
    [
      'a TableV2 without a stream',
      (stack) => new TableV2(stack, 'Orders', { ...suitable, dynamoStream: undefined }),
      'The table needs a stream with new images, but it has none. Set `dynamoStream: StreamViewType.NEW_IMAGE` (or NEW_AND_OLD_IMAGES) on it.',
    ],
    [
      'a Table without a stream',
      (stack) => {
        const table = new Table(stack, 'Orders', {
          partitionKey: pk,
          sortKey: sk,
          timeToLiveAttribute: 'expiresAt',
        })
        table.addGlobalSecondaryIndex(OUTBOX_INDEX)
        return table
      },
      'The table needs a stream with new images, but it has none. Set `stream: StreamViewType.NEW_IMAGE` (or NEW_AND_OLD_IMAGES) on it.',
    ],
    [
      'a keys-only stream',
      (stack) => new TableV2(stack, 'Orders', { ...suitable, dynamoStream: StreamViewType.KEYS_ONLY }),
      'The table needs a stream with new images, but it has KEYS_ONLY. If anything else reads that stream, give the outbox a table of its own: leave out `table`. Your table can still take part in each transaction, if your reads and writes have its `TableName`. ' +
        'Otherwise set `dynamoStream: StreamViewType.NEW_IMAGE` (or NEW_AND_OLD_IMAGES) on the table. ' +
        'Changing the view type replaces the stream, so its readers need the new ARN, and can miss changes.',
    ],
    [
      'a stream with old images, which its readers must keep',
      (stack) => new TableV2(stack, 'Orders', { ...suitable, dynamoStream: StreamViewType.OLD_IMAGE }),
      'Otherwise set `dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES` on the table. Changing the view type replaces the stream',
    ],
    [
      'a table without TTL',
      (stack) => new TableV2(stack, 'Orders', { ...suitable, timeToLiveAttribute: undefined }),
      "The table needs time to live. Set `timeToLiveAttribute: 'obExpiresAt'` on it. DynamoDB then deletes every item whose `obExpiresAt` has passed, including your own.",
    ],
    [
      'a TableV2 without the index',
      (stack) => new TableV2(stack, 'Orders', { ...suitable, globalSecondaryIndexes: [] }),
      "The table needs the index `outbox-by-owner`. Add `OUTBOX_INDEX` to its `globalSecondaryIndexes`; `import { OUTBOX_INDEX } from 'serverless-outbox/cdk'`.",
    ],
    [
      'a Table without the index',
      (stack) =>
        new Table(stack, 'Orders', {
          partitionKey: pk,
          sortKey: sk,
          timeToLiveAttribute: 'expiresAt',
          stream: StreamViewType.NEW_IMAGE,
        }),
      "The table needs the index `outbox-by-owner`. Call `table.addGlobalSecondaryIndex(OUTBOX_INDEX)`; `import { OUTBOX_INDEX } from 'serverless-outbox/cdk'`.",
    ],
    [
      'an index that copies whole rows',
      (stack) =>
        new TableV2(stack, 'Orders', {
          ...suitable,
          globalSecondaryIndexes: [{ ...OUTBOX_INDEX, projectionType: ProjectionType.ALL }],
        }),
      "The table's index `outbox-by-owner` differs from what the outbox needs. Define it with `OUTBOX_INDEX`.",
    ],
    [
      'other keys',
      (stack) =>
        new TableV2(stack, 'Orders', {
          ...suitable,
          partitionKey: { name: 'id', type: STRING },
          sortKey: undefined,
        }),
      "The table's keys are `id` alone, but the outbox expects `pk` and `sk`. Set `keys: { partitionKey: 'id' }`.",
    ],
    [
      'a key that is not a string',
      (stack) =>
        new TableV2(stack, 'Orders', { ...suitable, sortKey: { name: 'sk', type: AttributeType.NUMBER } }),
      "The table's key attribute `sk` must be a string (`S`), but it is `N`. The outbox needs another table.",
    ],
  ])('fails synth and names the fix for %s', (_, makeTable, error) => {
    const message = messageOf(() => setUpOutboxStack((stack) => ({ table: makeTable(stack) })).template())
    expect(message).toContain('Shop/Outbox')
    expect(message).toContain(error)
    // This must be the only error.
    expect(message.match(/The table(?:'s)? /g)).toHaveLength(1)
  })

  it('offers a separate table first if the table has strong multi-Region consistency', () => {
    const { outbox, template } = setUpOutboxStack((stack) => ({
      table: new TableV2(stack, 'Orders', suitable),
    }))
    Object.assign(outbox.table.node.defaultChild ?? {}, { multiRegionConsistency: 'STRONG' })
    expect(messageOf(template)).toContain(
      'which does not support TransactWriteItems. Use another table, also for the items that your transactions write. ' +
        'If the table is not deployed yet, and nothing needs strong consistency, you can set ' +
        '`multiRegionConsistency: MultiRegionConsistency.EVENTUAL` instead.',
    )
  })

  it('fails synth with one error that lists everything it lacks', () => {
    const partitionKey = { name: 'id', type: AttributeType.NUMBER }
    const message = messageOf(() =>
      setUpOutboxStack((stack) => ({ table: new Table(stack, 'Orders', { partitionKey }) })).template(),
    )
    for (const error of ['keys are `id` alone', 'must be a string', 'a stream', 'time to live', 'the index'])
      expect(message).toContain(error)
  })
})

it('only warns of a TTL attribute that the deployment decides', () => {
  const { stack } = setUpOutboxStack((stack) => ({
    ttlAttribute: 'until',
    table: new TableV2(stack, 'Orders', {
      ...suitable,
      timeToLiveAttribute: new CfnParameter(stack, 'Ttl').valueAsString,
    }),
  }))
  expect(warningsOf(stack)).toEqual([
    expect.stringMatching(/outbox expects it on `until`.*serverless-outbox:ttlAttribute/),
  ])
})
