import type { Stack } from 'aws-cdk-lib'
import { AttributeType, StreamViewType, Table, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { OUTBOX_INDEX } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction, setUpConsumerStack, TRANSACTIONAL } from '../../support/cdk/consumer-stack.js'
import { shipping } from '../../support/cdk/defined-consumer.js'
import { messageOf, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

const appTable = (stack: Stack, timeToLiveAttribute?: string) =>
  new TableV2(stack, 'Orders', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    dynamoStream: StreamViewType.NEW_IMAGE,
    globalSecondaryIndexes: [OUTBOX_INDEX],
    timeToLiveAttribute,
  })

const importedTable = (stack: Stack) =>
  Table.fromTableAttributes(stack, 'Orders', {
    tableName: 'orders',
    tableStreamArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders/stream/2026-01-01T00:00:00.000',
  })

const tableHas = { ownerIndex: true, newImages: true }

describe.each([
  ["the outbox's table", (names) => setUpOutboxStack((stack) => ({ table: appTable(stack), ...names }))],
  [
    "the outbox's imported table",
    (names) => setUpOutboxStack((stack) => ({ table: importedTable(stack), tableHas, ...names })),
  ],
  [
    "an inbox's table",
    (names) =>
      setUpConsumerStack((stack) => ({ ...TRANSACTIONAL, inbox: { table: appTable(stack), ...names } })),
  ],
  [
    "an inbox's imported table",
    (names) =>
      setUpConsumerStack((stack) => ({ ...TRANSACTIONAL, inbox: { table: importedTable(stack), ...names } })),
  ],
] satisfies [string, (names: { ttlAttribute?: string }) => unknown][])('when %s has no TTL', (_, setUp) => {
  it("synth proposes a name that the user's items don't have", () => {
    const advice = messageOf(() => setUp({}).template())
    expect(advice).toMatch(/(AttributeName=|timeToLiveAttribute: ')obExpiresAt/)
    expect(advice).toContain("ttlAttribute: 'obExpiresAt'")
    expect(advice).not.toContain('expiresAt')
  })

  it('synth keeps a name that the user chose, and says what TTL deletes', () => {
    const advice = messageOf(() => setUp({ ttlAttribute: 'until' }).template())
    expect(advice).toMatch(/(AttributeName=|timeToLiveAttribute: ')until/)
    expect(advice).toContain('deletes every item whose `until` has passed, including your own')
  })
})

it('accepts the proposed name for an outbox and an inbox on one table', () => {
  const ttlAttribute = 'obExpiresAt'
  const { outbox, template } = setUpOutboxStack((stack) => ({
    table: appTable(stack, ttlAttribute),
    ttlAttribute,
  }))
  outbox.addConsumer(shipping, {
    handler: handlerFunction(outbox),
    inbox: { table: outbox.table, ttlAttribute },
  })
  expect(JSON.stringify(template().toJSON())).not.toContain('expiresAt')
})
