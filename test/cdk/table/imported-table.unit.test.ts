import type { Stack } from 'aws-cdk-lib'
import { Table, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { TableFeatures } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { messageOf, resource, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

const ARN = 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders'
const STREAM = `${ARN}/stream/2026-01-01T00:00:00.000`
const ALL: TableFeatures = { ownerIndex: true, timeToLive: true, newImages: true }
const HEAD = "TransactionalOutbox at 'Shop/Outbox' cannot be built:\n- "

const imported = (stack: Stack): ReturnType<typeof Table.fromTableAttributes> =>
  Table.fromTableAttributes(stack, 'Orders', { tableName: 'orders', tableStreamArn: STREAM })

describe('an imported table with everything that the outbox needs', () => {
  it.each([
    ['Table', imported],
    [
      'TableV2',
      (stack: Stack) =>
        TableV2.fromTableAttributes(stack, 'Orders', { tableArn: ARN, tableStreamArn: STREAM }),
    ],
  ])('an imported %s gets a mapping on its stream, and no second table is created', (_, importTable) => {
    const template = setUpOutboxStack((stack) => ({ table: importTable(stack), tableHas: ALL })).template()
    template.resourceCountIs('AWS::DynamoDB::GlobalTable', 0)
    expect(
      resource(template, 'AWS::Lambda::EventSourceMapping', 'OutboxRelayMapping').Properties[
        'EventSourceArn'
      ],
    ).toBe(STREAM)
  })
})

describe('the error for an imported table that lacks something', () => {
  it.each<[string, TableFeatures, string]>([
    [
      'a stream',
      { ...ALL, newImages: false },
      `The table needs a stream with new images. If it has a stream of another view type that anything else reads, give the outbox a table of its own: leave out \`table\`. Your table can still take part in each transaction, if your reads and writes have its \`TableName\`. Changing the view type replaces the stream, so its readers need the new ARN, and can miss changes. To use this table, disable a stream of another view type first, and run these commands. If a reader needs old images, replace NEW_IMAGE with NEW_AND_OLD_IMAGES.
    aws dynamodb update-table --table-name orders --stream-specification StreamEnabled=true,StreamViewType=NEW_IMAGE
    aws dynamodb describe-table --table-name orders --query Table.LatestStreamArn --output text
  Then import the table with \`tableStreamArn\` (the second command prints it) and set \`tableHas.newImages: true\`.`,
    ],
    [
      'TTL',
      { ...ALL, timeToLive: undefined },
      `The table needs time to live, and can have only one attribute for it. If yours has one, set \`ttlAttribute\` to its name. If not, run this command and set \`ttlAttribute: 'obExpiresAt'\`. DynamoDB then deletes every item whose \`obExpiresAt\` has passed, including your own.
    aws dynamodb update-time-to-live --table-name orders --time-to-live-specification Enabled=true,AttributeName=obExpiresAt
  Then set \`tableHas.timeToLive: true\`.`,
    ],
    [
      'the index',
      { ...ALL, ownerIndex: false },
      `The table needs the index \`outbox-by-owner\`. A table with provisioned capacity also needs \`ProvisionedThroughput\` in \`Create\`.
    aws dynamodb update-table --table-name orders --attribute-definitions AttributeName=obShard,AttributeType=S AttributeName=obDue,AttributeType=S --global-secondary-index-updates '[{"Create":{"IndexName":"outbox-by-owner","KeySchema":[{"AttributeName":"obShard","KeyType":"HASH"},{"AttributeName":"obDue","KeyType":"RANGE"}],"Projection":{"ProjectionType":"KEYS_ONLY"}}}]'
  Then set \`tableHas.ownerIndex: true\`.`,
    ],
  ])('shows the commands that add %s', (_, tableHas, message) => {
    expect(messageOf(() => setUpOutboxStack((stack) => ({ table: imported(stack), tableHas })))).toBe(
      HEAD + message,
    )
  })

  it("shows the command that prints the stream's ARN, if the import left it out", () => {
    const run = () =>
      setUpOutboxStack((stack) => ({ table: Table.fromTableName(stack, 'Orders', 'orders'), tableHas: ALL }))
    expect(messageOf(run)).toBe(
      `${HEAD}The table must be imported with \`tableStreamArn\`, by \`Table.fromTableAttributes\`. This prints it:
    aws dynamodb describe-table --table-name orders --query Table.LatestStreamArn --output text`,
    )
  })

  it('shows all commands if `tableHas` is not set', () => {
    const message = messageOf(() => setUpOutboxStack((stack) => ({ table: imported(stack) })))
    expect(message.match(/^ {4}aws dynamodb [a-z-]+/gm)).toEqual([
      '    aws dynamodb update-table',
      '    aws dynamodb describe-table',
      '    aws dynamodb update-time-to-live',
      '    aws dynamodb update-table',
    ])
  })

  it("puts the table's Region and the outbox's TTL attribute into the command", () => {
    const run = () =>
      setUpOutboxStack(
        (stack) => ({ table: imported(stack), tableHas: { ...ALL, timeToLive: false }, ttlAttribute: 'ttl' }),
        { env: { region: 'eu-west-1' } },
      )
    expect(messageOf(run)).toContain(
      'aws dynamodb update-time-to-live --table-name orders --region eu-west-1 --time-to-live-specification Enabled=true,AttributeName=ttl',
    )
  })
})

describe('`tableStreamArn` on the outbox', () => {
  const withStream = (tableStreamArn: string) =>
    setUpOutboxStack((stack) => ({ table: imported(stack), tableHas: ALL, tableStreamArn }))

  it("replaces the table's stream in the mapping and in the relay's permissions", () => {
    const newer = `${ARN}/stream/2026-02-02T00:00:00.000`
    const template = JSON.stringify(withStream(newer).template().toJSON())
    // The third place is the table's description for the local cloud.
    expect(template.split(newer)).toHaveLength(4)
    expect(template).not.toContain(STREAM)
  })

  it.each([
    [ARN, 'be an ARN that ends in `:table/NAME/stream/TIME`'],
    [`${STREAM} `, 'be an ARN that ends in'],
    [STREAM.replace('orders', 'payments'), 'belong to the table `orders`, got `payments`'],
  ])('refuses %s', (arn, rule) => {
    expect(messageOf(() => withStream(arn))).toContain(`Expected \`tableStreamArn\` to ${rule}`)
  })
})
