import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { defineEvent, Outbox } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { codeBlocks } from '../support/docs/pages.js'

const orderPaid = defineEvent('OrderPaid', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ total: z.number() }),
})
const event = orderPaid.create({
  aggregateId: 'o-1',
  aggregateVersion: 2,
  context: { tenant: 'acme' },
  data: { total: 20 },
})

function shownIn(page: string): Record<string, unknown> {
  return JSON.parse(codeBlocks(page).find(({ language }) => language === 'json')?.code ?? '')
}

/** Paths of all members. */
function members(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null) return [path]
  return Object.entries(value).flatMap(([name, member]) => members(member, `${path}.${name}`))
}

it('docs/consumers.md shows an event as it comes to the bus', () => {
  expect(members(shownIn('docs/consumers.md'))).toEqual(members(eventBridgeEvent(event)))
})

it('docs/data-model.md shows a row as it is written, of the same event', async () => {
  const credentials = { accessKeyId: 'any', secretAccessKey: 'any' }
  const client = new DynamoDBClient({ region: 'eu-west-1', credentials })
  const outbox = new Outbox({ tableName: 'shop', source: 'shop.orders', client })
  const [entry] = await outbox.batch().add(event).items()
  const { obDetail, ...row } = shownIn('docs/data-model.md')
  expect(Object.keys({ obDetail, ...row }).sort()).toEqual(Object.keys(entry?.Put?.Item ?? {}).sort())
  const { pk, obShard, obSeq, obStatus } = entry?.Put?.Item ?? {}
  expect(row).toMatchObject({ pk, obShard, obSeq, obStatus })
  expect(JSON.parse(String(obDetail))).toEqual(shownIn('docs/consumers.md')['detail'])
})
