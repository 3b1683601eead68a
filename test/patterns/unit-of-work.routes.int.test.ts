// The routes, the middleware and the cache of docs/unit-of-work.md, in the real libraries and on a real engine.

import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { GetCommand, PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { initTRPC, TRPCError } from '@trpc/server'
import { fetchRequestHandler } from '@trpc/server/adapters/fetch'
import DataLoader from 'dataloader'
import { transformSync } from 'esbuild'
import express, { type Express } from 'express'
import { Hono } from 'hono'
import { HTTPException } from 'hono/http-exception'
import { Outbox, OutboxUnitOfWork } from 'serverless-outbox'
import { describe, expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { productReserved } from '../docs/contexts/docs/order-writer.js'
import { sampleWith } from '../docs/stack-samples.js'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { capturedOutput } from '../support/output.js'

const engine = useDynamoDbEngine()
capturedOutput()

const Key = { pk: 'PRODUCT#mug', sk: 'PRODUCT' }
const REFUSED = 402

/** Runs the page's block that has this text, and returns the value of the expression `result`. */
function runBlock<Result>(text: string, given: object, result = 'undefined'): Promise<Result> {
  const source = sampleWith('docs/unit-of-work.md', text).replace(/^export /gm, '')
  const { code } = transformSync(source, { loader: 'ts' })
  const body = `return (async () => {\n${code}\nreturn ${result}\n})()`
  return new Function(...Object.keys(given), body)(...Object.values(given))
}

async function setUp() {
  const { client, tableName: TableName } = await engine.table()
  const clock = { now: Date.now, sleep: async () => undefined }
  const outbox = new Outbox({ tableName: TableName, source: 'shop', client, clock })
  return {
    outbox,
    seed: (Item: object) => client.send(new PutCommand({ TableName, Item })),
    stored: async () => (await client.send(new GetCommand({ TableName, Key, ConsistentRead: true }))).Item,
    /** Counts the events too. */
    countItems: async () => (await client.send(new ScanCommand({ TableName, ConsistentRead: true }))).Count,
  }
}

/** Each caller waits until this many have arrived. Later callers pass at once. */
function barrier(count: number): () => Promise<void> {
  let missing = count
  let open = (): void => undefined
  const opened = new Promise<void>((resolve) => {
    open = resolve
  })
  return () => {
    missing -= 1
    if (missing === 0) open()
    return opened
  }
}

interface Shop {
  readonly unit: OutboxUnitOfWork
  readonly reserve: (id: string) => Promise<string>
}

interface Framework {
  /** Creates the error that this framework answers with `REFUSED`. */
  readonly refusal: () => Error
  /** Returns the function that sends one request. */
  readonly start: (shop: Shop) => Promise<() => Promise<Response>>
}

const hono: Framework = {
  refusal: () => new HTTPException(REFUSED),
  async start(shop) {
    const app = await runBlock<Hono>('new Hono()', { Hono, shop }, 'app')
    return async () => app.request('/reservations/mug', { method: 'POST' })
  },
}

const expressServer: Framework = {
  refusal: () => Object.assign(new Error('Refused'), { status: REFUSED }),
  async start(shop) {
    const app = await runBlock<Express>('express()', { express, shop }, 'app')
    const server = app.listen(0, '127.0.0.1')
    onTestFinished(() => server.close().closeAllConnections())
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    return () => fetch(`http://127.0.0.1:${port}/reservations/mug`, { method: 'POST' })
  },
}

const t = initTRPC.create()

function serveMutation(procedure: typeof t.procedure, shop: Shop): () => Promise<Response> {
  const router = t.router({
    reserve: procedure.input(z.string()).mutation(({ input }) => shop.reserve(input)),
  })
  const request = { method: 'POST', body: '"mug"', headers: { 'content-type': 'application/json' } }
  return () =>
    fetchRequestHandler({ endpoint: '', router, req: new Request('http://127.0.0.1/reserve', request) })
}

const trpc: Framework = {
  refusal: () => new TRPCError({ code: 'PAYMENT_REQUIRED' }),
  start: async (shop) =>
    serveMutation(await runBlock('initTRPC', { initTRPC, shop }, 'writingProcedure'), shop),
}

/**
 * Serves a use case that counts a reservation, publishes it, and then calls `finish`. The use case has no `run` of its
 * own, so only the framework's code starts the transaction.
 */
async function setUpServer({ start }: Pick<Framework, 'start'>, finish: (unit: OutboxUnitOfWork) => unknown) {
  const app = await setUp()
  const unit = new OutboxUnitOfWork(app.outbox)
  const reserve = async (aggregateId: string) => {
    const product = await unit.current().get<{ reserved: number }>({ Key })
    unit.current().put({ Item: { ...Key, reserved: (product?.reserved ?? 0) + 1 } })
    app.outbox.enqueue(productReserved.create({ aggregateId, data: {} }))
    await finish(unit)
    return 'reserved'
  }
  return { ...app, send: await start({ unit, reserve }) }
}

describe.each([
  ['tRPC middleware', trpc],
  ['Hono route', hono],
  ['Express route', expressServer],
])("the page's %s", (_, framework) => {
  it('writes nothing if the use case refuses after its write', async () => {
    const { send, countItems } = await setUpServer(framework, () => Promise.reject(framework.refusal()))
    expect((await send()).status).toBe(REFUSED)
    expect(await countItems()).toBe(0)
  })

  it('responds with an error if the commit fails', async () => {
    const failing = { Key: { pk: 'missing', sk: '-' }, ConditionExpression: 'attribute_exists(pk)' }
    let runs = 0
    const { send, countItems } = await setUpServer(framework, (unit) => {
      unit.current().check(failing)
      runs += 1
    })
    expect((await send()).status).toBe(500)
    expect(runs).toBeGreaterThan(0)
    expect(await countItems()).toBe(0)
  })

  it('counts each of ten requests that have all read the same item, and stores ten events', async () => {
    const { send, stored, countItems } = await setUpServer(framework, barrier(10))
    const responses = await Promise.all(Array.from({ length: 10 }, send))
    expect(responses.map(({ status }) => status)).toEqual(Array(10).fill(200))
    expect(await responses[0]?.text()).toContain('"reserved"')
    expect(await stored()).toMatchObject({ reserved: 10 })
    expect(await countItems()).toBe(11)
  })
})

describe('a middleware that only calls `unit.run(() => next())`', () => {
  const startTrpc: Framework['start'] = async (shop) =>
    serveMutation(
      t.procedure.use(({ next }) => shop.unit.run(() => next())),
      shop,
    )
  const startHono: Framework['start'] = async (shop) => {
    const app = new Hono()
      .use((_, next) => shop.unit.run(() => next()))
      .post('/', async (c) => c.json(await shop.reserve('mug')))
    return async () => app.request('/', { method: 'POST' })
  }

  it.each([
    ['tRPC', startTrpc, trpc.refusal],
    ['Hono', startHono, hono.refusal],
  ])('commits a refused request in %s, as the page warns', async (_, start, refusal) => {
    const { send, stored } = await setUpServer({ start }, () => Promise.reject(refusal()))
    expect((await send()).status).toBe(REFUSED)
    expect(await stored()).toMatchObject({ reserved: 1 })
  })
})

it("the page's DataLoader loses no update, although ten orders have all loaded the same product", async () => {
  type Product = { left: number }
  const { outbox, seed, stored } = await setUp()
  await seed({ ...Key, left: 10 })
  const shop = await runBlock<{ products: { save(product: Product): void } }>(
    'function createShop',
    { OutboxUnitOfWork, outbox },
    'createShop(outbox)',
  )
  const allHaveLoaded = barrier(10)
  async function placeOrder(loader: DataLoader<string, Product>) {
    const product = await loader.load('mug')
    await allHaveLoaded()
    product.left -= 1
    shop.products.save(product)
  }
  await Promise.all(
    Array.from({ length: 10 }, () => runBlock('new DataLoader', { DataLoader, shop, placeOrder })),
  )
  expect(await stored()).toMatchObject({ left: 0 })
})
