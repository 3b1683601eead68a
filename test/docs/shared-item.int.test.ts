import { compileFunction } from 'node:vm'
import { PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { transformSync } from 'esbuild'
import { type ConsumerHandler, createConsumer, defineConsumer } from 'serverless-outbox'
import { expect, it, vi } from 'vitest'
import { eventBatch, failures } from '../consumer/set-up.js'
import { codeBlocks } from '../support/docs/pages.js'
import { type EngineTable, useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { capturedOutput } from '../support/output.js'
import { orderPlaced } from './guide-shop-events.js'

capturedOutput()
const engine = useDynamoDbEngine()

/** Runs the page's own code, with a client of the test's table. */
function setUpHandler({ client, tableName }: EngineTable): ConsumerHandler {
  vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', tableName)
  const start = 'export const giftHandler ='
  const block = codeBlocks('docs/guide/03-consume.md').find(({ code }) => code.includes(start))
  const scope = {
    orderPlaced,
    defineConsumer,
    createConsumer: (definition: never, handlers: never) =>
      createConsumer(definition, handlers, { client } as never),
  }
  return compileFunction(
    transformSync(String(block?.code).replace(start, 'return'), { loader: 'ts' }).code,
    Object.keys(scope),
  )(...Object.values(scope))
}

it("the guide's handler for a shared item gives away exactly its stock, without a failed delivery", async () => {
  const table = await engine.table()
  const { client, tableName: TableName } = table
  await client.send(new PutCommand({ TableName, Item: { pk: 'STOCK#mug', sk: 'STOCK', left: 15 } }))
  const handler = setUpHandler(table)
  const orders = Array.from({ length: 20 }, (_, id) =>
    orderPlaced.create({ aggregateId: `o${id}`, data: { total: 1 } }),
  )
  const [first, second, third] = [0, 10, 15].map((from, place) =>
    eventBatch(...orders.slice(from, 10 + 5 * place)),
  )

  expect(await handler(first)).toEqual(failures())
  const together = await Promise.all([first, second, third].map((batch) => handler(batch)))
  expect(together).toEqual([failures(), failures(), failures()])

  const { Items = [] } = await client.send(new ScanCommand({ TableName }))
  expect(Items.filter(({ sk }) => sk === 'GIFT')).toHaveLength(15)
  expect(Items.find(({ sk }) => sk === 'STOCK')).toMatchObject({ left: 0 })
})
