import { readFileSync } from 'node:fs'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { defineEvent, Outbox } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { codeBlocks, WRITTEN_PAGES } from '../support/docs/pages.js'

it('every npm script that a page mentions exists in package.json', () => {
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'))
  const named = WRITTEN_PAGES.flatMap((page) =>
    [...readFileSync(page, 'utf8').matchAll(/\bnpm run ([\w:-]+)/g)].map(([, name = '']) => name),
  )
  expect(named).toContain('check')
  expect(named.filter((name) => !Object.hasOwn(scripts, name))).toEqual([])
})

it('every JSON block is valid JSON', () => {
  for (const page of WRITTEN_PAGES)
    for (const { line, code } of codeBlocks(page).filter(({ language }) => language === 'json'))
      expect(() => JSON.parse(code), `${page}:${line}`).not.toThrow()
})

// The other tests select blocks by language, so they would skip a block that has none.
it('every code block names its language', () => {
  const unnamed = WRITTEN_PAGES.flatMap((page) =>
    codeBlocks(page)
      .filter(({ language }) => language === '')
      .map(({ line }) => `${page}:${line}`),
  )
  expect(unnamed).toEqual([])
})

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

function firstJsonBlock(page: string): Record<string, unknown> {
  return JSON.parse(codeBlocks(page).find(({ language }) => language === 'json')?.code ?? '')
}

function fieldPaths(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null) return [path]
  return Object.entries(value).flatMap(([name, member]) => fieldPaths(member, `${path}.${name}`))
}

it('docs/consumers.md shows the same fields as a real event on the bus', () => {
  expect(fieldPaths(firstJsonBlock('docs/consumers.md'))).toEqual(fieldPaths(eventBridgeEvent(event)))
})

it('docs/reference/data-model.md shows the row that the outbox writes for the event in docs/consumers.md', async () => {
  const credentials = { accessKeyId: 'any', secretAccessKey: 'any' }
  const client = new DynamoDBClient({ region: 'eu-west-1', credentials })
  const outbox = new Outbox({ tableName: 'shop', source: 'shop.orders', client })
  const [entry] = await outbox.batch().add(event).items()
  const { obDetail, ...row } = firstJsonBlock('docs/reference/data-model.md')
  expect(Object.keys({ obDetail, ...row }).sort()).toEqual(Object.keys(entry?.Put?.Item ?? {}).sort())
  const { pk, obShard, obSeq, obStatus } = entry?.Put?.Item ?? {}
  expect(row).toMatchObject({ pk, obShard, obSeq, obStatus })
  expect(JSON.parse(String(obDetail))).toEqual(firstJsonBlock('docs/consumers.md')['detail'])
})
