import { type AttributeValue, DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import { readCurrentItem } from '../../console/current-item.js'
import { Handling } from '../../console/watch/handling.js'
import { Journeys } from '../../console/watch/journeys.js'

function read(attributes: Record<string, AttributeValue>, place = 0) {
  const dynamodb = new DynamoDBClient({ region: 'us-east-1' })
  const Key = { pk: { B: Buffer.from('a') }, sk: { N: '1' } }
  mockClient(dynamodb)
    .on(GetItemCommand, { TableName: 'loans', Key })
    .resolves({ Item: { ...attributes, ...Key } })
  const handling = new Handling()
  const keyAttributes = { pk: { B: 'YQ==' }, sk: { N: '1' } }
  handling.record([
    { table: 'Shop/Loans', tableName: 'loans', key: ['YQ==', '1'], keyAttributes, isDeleted: false },
  ])
  const journeys = new Journeys()
  journeys.of('event').handlings.set('Loans', handling)
  return readCurrentItem({ dynamodb }, journeys, { eventId: 'event', consumer: 'Loans', place })
}

it('shows the key first, and every type of value exactly', async () => {
  const { attributes } = await read({
    tags: { SS: ['a', 'b'] },
    big: { N: '12345678901234567890.5' },
    nested: { M: { list: { L: [{ S: '' }, { BOOL: false }, { NULL: true }] } } },
  })
  expect(attributes).toEqual([
    ['pk', 'Binary(YQ==)'],
    ['sk', '1'],
    ['big', '12345678901234567890.5'],
    ['nested', '{"list": ["", false, null]}'],
    ['tags', 'Set("a", "b")'],
  ])
})

it('shows 40 attributes, and counts the rest', async () => {
  const { attributes, omitted } = await read(
    Object.fromEntries(Array.from({ length: 98 }, (_, n) => [`a${n}`, { N: '1' }])),
  )
  expect([attributes.length, omitted]).toEqual([40, 60])
})

it('refuses a write that it has not seen', async () => {
  await expect(read({}, 1)).rejects.toThrow('does not remember this write')
})
