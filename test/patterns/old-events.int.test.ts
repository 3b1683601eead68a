// The pages' views get events whose `order` is 'old'. A replayed event has a new ID here, which stands for a record
// in the inbox that has expired.

import { readFileSync } from 'node:fs'
import { compileFunction } from 'node:vm'
import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { transformSync } from 'esbuild'
import { createConsumer, defineConsumer, type OutboxEvent, withoutOutboxItems } from 'serverless-outbox'
import { expect, it, vi } from 'vitest'
import { orderBackfilled, orderList } from '../../examples/recipes/backfill/definitions.js'
import { balances, pointsEarned } from '../../examples/recipes/rebuild-a-view/definitions.js'
import { ENVIRONMENT } from '../../lib/environment.js'
import { eventBridgeEvent, sqsEvent } from '../../lib/testing/index.js'
import { eventBatch, failures, stubHoldVariables } from '../consumer/set-up.js'
import { orderCancelled, orderPaid, orderPlaced } from '../docs/guide-shop-events.js'
import { codeBlocks } from '../support/docs/pages.js'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { capturedOutput } from '../support/output.js'

capturedOutput()
const engine = useDynamoDbEngine()

const at = (aggregateVersion: number) => ({ aggregateId: '1', aggregateVersion })

/** Gives the events to the handler of a page or a file, one at a time. `given` has the names that it does not declare. */
async function viewAfter(
  path: string,
  given: object,
  events: OutboxEvent[],
  replayed: OutboxEvent[] = [],
): Promise<unknown> {
  const { client, tableName: TableName } = await engine.table()
  vi.stubEnv(ENVIRONMENT.inboxTableName, TableName)
  stubHoldVariables(3600, 1)
  const sample = path.endsWith('.ts')
    ? readFileSync(path, 'utf8')
    : codeBlocks(path).find(({ code }) => code.includes('export const handler ='))?.code
  const source = `${sample?.replace(/^import .*|^export /gm, '')}\nreturn handler`
  const scope = {
    ...given,
    createConsumer: (definition: never, handlers: never) =>
      createConsumer(definition, handlers, { client } as never),
  }
  const { code } = transformSync(source, { loader: 'ts' })
  const handler = compileFunction(code, Object.keys(scope))(...Object.values(scope))
  for (const event of events) expect(await handler(eventBatch(event))).toEqual(failures())
  for (const event of replayed)
    expect(await handler(sqsEvent([eventBridgeEvent(event, { isReplay: true })]))).toEqual(failures())
  return (await client.send(new ScanCommand(withoutOutboxItems({ TableName })))).Items
}

it("the guide's list keeps an order paid if `OrderPlaced` is handled again", async () => {
  const view = await viewAfter(
    'docs/guide/05-order.md',
    { defineConsumer, orderPlaced, orderPaid },
    [orderPlaced.create({ ...at(1), data: { total: 20 } }), orderPaid.create({ ...at(2), data: {} })],
    [orderPlaced.create({ ...at(1), data: { total: 20 } })],
  )
  expect(view).toMatchObject([{ status: 'paid' }])
})

it("the guide's list with `fromHere` has an order whose second event overtakes `OrderPlaced`", async () => {
  const fromHere = (name: string, options: object) =>
    defineConsumer(name, { ...options, order: 'fromHere' } as never)
  const view = await viewAfter(
    'docs/guide/05-order.md',
    { defineConsumer: fromHere, orderPlaced, orderPaid },
    [orderCancelled.create({ ...at(2), data: {} }), orderPlaced.create({ ...at(1), data: { total: 20 } })],
  )
  expect(view).toMatchObject([{ status: 'placed' }])
})

it('a rebuilt view counts no points twice if its replay is repeated', async () => {
  const history = () => [1, 2].map((version) => pointsEarned.create({ ...at(version), data: { points: 10 } }))
  const view = await viewAfter(
    'examples/recipes/rebuild-a-view/README.md',
    { balances },
    history(),
    history(),
  )
  expect(view).toMatchObject([{ points: 20 }])
})

it('a backfilled view keeps a payment if an event without a handler overtakes it and the backfill', async () => {
  const view = await viewAfter('examples/recipes/backfill/order-list.ts', { orderList }, [
    orderCancelled.create({ ...at(6), data: {} }),
    orderBackfilled.create({ ...at(4), data: { total: 20, paid: false } }),
    orderPaid.create({ ...at(5), data: {} }),
  ])
  expect(view).toMatchObject([{ total: 20, paid: true }])
})
