// The routes and the cache of docs/unit-of-work.md and its recipe, in the real libraries and on a real engine.

import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { GetCommand, PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { type AnyRouter, initTRPC, TRPCError } from '@trpc/server'
import { fetchRequestHandler } from '@trpc/server/adapters/fetch'
import DataLoader from 'dataloader'
import { transformSync } from 'esbuild'
import express, { type Express } from 'express'
import { Hono, type HonoRequest } from 'hono'
import { HTTPException } from 'hono/http-exception'
import { Outbox, OutboxUnitOfWork } from 'serverless-outbox'
import { describe, expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { productReserved } from '../docs/contexts/docs/order-writer.js'
import { sampleWith } from '../docs/stack-samples.js'
import { codeBlocks } from '../support/docs/pages.js'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { capturedOutput } from '../support/output.js'

const engine = useDynamoDbEngine()
capturedOutput()

const Key = { pk: 'PRODUCT#mug', sk: 'PRODUCT' }
const REFUSED = 402
const PAGES = ['docs/unit-of-work.md', 'examples/recipes/routes/README.md']

/** Runs the page's block that has this text, and returns the value of the expression `result`. */
function runBlock<Result>(text: string, given: object, result = 'undefined'): Promise<Result> {
  const page = PAGES.find((one) => codeBlocks(one).some(({ code }) => code.includes(text)))
  const source = sampleWith(page ?? expect.unreachable(`No block has ${text}`), text).replace(
    /^export /gm,
    '',
  )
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

/** Sends one request. By default, it has a new key, and comes from the same user. */
type Send = (request?: { readonly key?: string; readonly user?: string }) => Promise<Response>

interface Framework {
  /** Creates the error that this framework answers with `REFUSED`. */
  readonly refusal: () => Error
  readonly start: (shop: Shop) => Promise<Send>
}

/** Runs the block of a framework, whose route calls the page's `postReservation`. */
async function runRoute<Result>(text: string, shop: Shop, given: object, result: string): Promise<Result> {
  const app = { createShop: () => shop, outbox: undefined }
  const postReservation = await runBlock('function postReservation', app, 'postReservation')
  return runBlock(text, { ...given, shop, postReservation }, result)
}

function requestOf({ key = crypto.randomUUID(), user = 'ada' }: Parameters<Send>[0] = {}): RequestInit {
  return { method: 'POST', headers: { 'Idempotency-Key': key, user } }
}

const hono: Framework = {
  refusal: () => new HTTPException(REFUSED),
  async start(shop) {
    const userIdOf = (request: HonoRequest) => request.header('user')
    const app = await runRoute<Hono>('new Hono()', shop, { Hono, userIdOf }, 'app')
    return async (request) => app.request('/reservations/mug', requestOf(request))
  },
}

const expressServer: Framework = {
  refusal: () => Object.assign(new Error('Refused'), { status: REFUSED }),
  async start(shop) {
    const userIdOf = (request: express.Request) => request.get('user')
    const app = await runRoute<Express>('express()', shop, { express, userIdOf }, 'app')
    const server = app.listen(0, '127.0.0.1')
    onTestFinished(() => server.close().closeAllConnections())
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    return (request) => fetch(`http://127.0.0.1:${port}/reservations/mug`, requestOf(request))
  },
}

function serveRouter(router: AnyRouter): Send {
  return ({ key = crypto.randomUUID(), user = 'ada' } = {}) => {
    const body = JSON.stringify({ requestKey: key, productId: 'mug' })
    const headers = { 'content-type': 'application/json' }
    const req = new Request('http://127.0.0.1/reserve', { method: 'POST', body, headers })
    return fetchRequestHandler({ endpoint: '', router, req, createContext: () => ({ userId: user }) })
  }
}

const trpc: Framework = {
  refusal: () => new TRPCError({ code: 'PAYMENT_REQUIRED' }),
  start: async (shop) => serveRouter(await runRoute('initTRPC', shop, { initTRPC, z }, 'router')),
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
  ['tRPC mutation', trpc],
  ['Hono route', hono],
  ['Express route', expressServer],
])("the page's %s", (_, framework) => {
  it('reserves once for a repeated request, and gives the repeat the same response', async () => {
    const { send, stored } = await setUpServer(framework, () => undefined)
    const [first, repeat] = [await send({ key: 'k' }), await send({ key: 'k' })]
    expect([repeat.status, await repeat.text()]).toEqual([200, await first.text()])
    expect(await stored()).toMatchObject({ reserved: 1 })
  })

  it('reserves for each of two users who send the same key', async () => {
    const { send, stored } = await setUpServer(framework, () => undefined)
    for (const user of ['ada', 'bob']) await send({ key: 'k', user })
    expect(await stored()).toMatchObject({ reserved: 2 })
  })

  it('refuses a request without a key', async () => {
    const { send, countItems } = await setUpServer(framework, () => undefined)
    expect((await send({ key: '' })).status).toBe(400)
    expect(await countItems()).toBe(0)
  })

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

  it('counts each of ten requests that have all read the same item, and stores their events and keys', async () => {
    const { send, stored, countItems } = await setUpServer(framework, barrier(10))
    const responses = await Promise.all(Array.from({ length: 10 }, () => send()))
    expect(responses.map(({ status }) => status)).toEqual(Array(10).fill(200))
    expect(await responses[0]?.text()).toContain('"reserved"')
    expect(await stored()).toMatchObject({ reserved: 10 })
    expect(await countItems()).toBe(21)
  })
})

describe('a middleware that only calls `unit.run(() => next())`', () => {
  const startTrpc: Framework['start'] = async (shop) => {
    const t = initTRPC.create()
    const procedure = t.procedure.use(({ next }) => shop.unit.run(() => next()))
    return serveRouter(t.router({ reserve: procedure.mutation(() => shop.reserve('mug')) }))
  }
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
