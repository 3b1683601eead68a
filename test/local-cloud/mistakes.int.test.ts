// Each case is the body of a handler, and has an event and a host of its own. The fake answers with the status in the path.

import { App, Duration } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { defineConsumer } from 'serverless-outbox'
import { LocalCloud } from 'serverless-outbox/local'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { SEED } from '../../local/test/support/seed.js'
import { addGuideStack, pageFunction } from '../patterns/guide-stack.js'
import { anythingGoes } from '../support/events.js'

const IN_TRANSACTION = 'OUTBOX_CALL_IN_TRANSACTION'
const FAILED = 'OUTBOX_FAILED_CALL'
const UNAWAITED = 'OUTBOX_UNAWAITED_CALL'
const LATE = 'OUTBOX_LATE_CALL'
const UNGUARDED = 'OUTBOX_UNGUARDED_READ'

type Case = readonly [title: string, body: string, code?: string]

const OUTSIDE: Case[] = [
  ...[503, 429, 401, 403].map((status): Case => [`ignores a ${status}`, `await post('${status}')`, FAILED]),
  ['swallows a dropped connection', `await post('drop').catch(() => {})`, FAILED],
  ['ignores a 503 from node:https', `await request('503')`, FAILED],
  ['ignores a dropped connection of node:https', `await request('drop')`, FAILED],
  ['gets a token, and then ignores a 503', `await post('oauth/token'); await post('503')`, FAILED],
  ['only reports a 503 to its error tracker', `await post('503'); await post('api/1/envelope/')`, FAILED],
  [
    'ignores a 503, and commits',
    `await post('503'); await outbox.transact((tx) => tx.put({ Item: Key }))`,
    FAILED,
  ],
  ['ignores a 503, and writes', `await post('503'); await db.put({ TableName, Item: Key })`, FAILED],
  ['does not await fetch', `post('send')`, UNAWAITED],
  ['does not await node:https', `request('send')`, UNAWAITED],
  [
    'calls after its return',
    `[1, 2].forEach(async () => { await pause(100); await post('send') })`,
    UNAWAITED,
  ],
  ['calls inside transact', `await outbox.transact(() => post('send'))`, IN_TRANSACTION],
  ['calls inside a unit of work', `await unit.run(() => unit.run(() => post('send')))`, IN_TRANSACTION],
  ['awaits a call that succeeds', `await post('send')`],
  ...[402, 404, 409].map((status): Case => [`expects a ${status}`, `await post('${status}')`]),
  ['throws after a 503', `await post('503'); throw new PermanentError('Down')`],
  [
    'retries from a timer',
    `await post('503'); await new Promise((done) => setTimeout(() => done(post('send')), 10_000))`,
  ],
  [
    'looks up whether its failed call took effect',
    `await post('503'); await post('sent', { method: 'GET' })`,
  ],
  ['reads, and then ignores a 503', `await post('user', { method: 'GET' }); await post('503')`, FAILED],
  [
    'ignores a 503, and a look-up that finds nothing',
    `await post('503'); await post('404', { method: 'GET' })`,
    FAILED,
  ],
  ['is redirected, and then ignores a 503', `await post('307'); await post('503')`, FAILED],
  ['retries by itself', `await post('429'); await post('send')`],
  [
    'gives up on its last try',
    `await post('503'); if (!deliveryOf(event).isLastTry) throw new Error('Down')`,
  ],
  ['does without an optional read', `await post('503', { method: 'GET' })`],
  ['does not await its analytics', `await post('send'); post('track')`],
  ['does not await its logs', `post('api/v2/logs')`],
  ['calls beside a transaction', `await Promise.all([outbox.transact(() => pause(50)), post('send')])`],
  ['calls after a transaction', `await outbox.transact((tx) => tx.put({ Item: Key })); await post('send')`],
]

const KEYED = `{ headers: { 'Idempotency-Key': event.eventId } }`
const READ = 'await db.get({ TableName, Key })'
const INSIDE: Case[] = [
  ['posts twice', `await post('send'); await post('send')`, IN_TRANSACTION],
  ['posts with node:https', `await request('send')`, IN_TRANSACTION],
  [
    "posts with a key that Stripe's SDK made up",
    `await post('send', { headers: { 'Idempotency-Key': 'stripe-node-retry-1' } })`,
    IN_TRANSACTION,
  ],
  ['writes with its own client', 'await db.put({ TableName, Item: Key })', IN_TRANSACTION],
  ['puts an item that its own client has read', `${READ}; tx.put({ TableName, Item: Key })`, UNGUARDED],
  ["posts with PayPal's key", `await post('send', { headers: { 'PayPal-Request-Id': event.eventId } })`],
  ['posts with a key', `await post('send', ${KEYED})`],
  ...['GET', 'PUT'].map(
    (method): Case => [`sends a ${method}`, `await post('doc', { method: '${method}' })`],
  ),
  ...['graphql', 'orders/_search', 'v1/embeddings', 'flags/'].map(
    (path): Case => [`posts to ${path}`, `await post('${path}')`],
  ),
  ['reads with tx.get', 'await tx.get({ TableName, Key }); tx.put({ TableName, Item: Key })'],
  [
    'guards its own read',
    `${READ}; tx.put({ TableName, Item: Key, ConditionExpression: 'attribute_not_exists(pk)' })`,
  ],
  ['puts another item than it has read', `${READ}; tx.put({ TableName, Item: { ...Key, sk: 'other' } })`],
  ['puts what it has read into another table', `${READ}; tx.put({ Item: Key })`],
]

// The first try outlasts the function's 30 seconds, and goes on while the second one waits.
const OUTLAST = 'await pause(deliveryOf(event).attempt === 1 ? 40_000 : 20_000)'
const SLOW: Case[] = [
  ['calls after its time was up', `${OUTLAST}; await post('send')`, LATE],
  ['calls late with a key', `${OUTLAST}; await post('send', ${KEYED})`],
  [
    'passes its signal to a late call',
    `${OUTLAST}; await post('send', { signal: deliveryOf(event).signal })`,
  ],
]

const SILENCED: Case[] = [
  ['ignores a 503, with that warning disabled', `await post('503')`],
  ['makes another mistake', `await outbox.transact(() => post('send'))`, IN_TRANSACTION],
  [
    'uses one key for two transactions, with that hint disabled',
    'await twoWithOneKey(() => undefined, host)',
  ],
]

const CONSUMERS = { Outside: OUTSIDE, Inside: INSIDE, Slow: SLOW, Silenced: SILENCED }
const CASES = Object.entries(CONSUMERS).flatMap(([consumer, cases]) =>
  cases.map(([title, body, code], index) => ({
    consumer,
    title,
    body,
    code,
    host: `${consumer.toLowerCase()}-${index}.test`,
  })),
)

const CODE = `
import https from 'node:https'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { createConsumer, defineConsumer, deliveryOf, Outbox, OutboxUnitOfWork, PermanentError } from 'serverless-outbox'
import { anythingGoes } from '../support/events.js'
const { CONSUMER, EFFECTS } = process.env
const db = DynamoDBDocument.from(new DynamoDBClient())
const outbox = Outbox.fromEnvironment()
const unit = new OutboxUnitOfWork(outbox)
const pause = (ms) => new Promise((done) => setTimeout(done, ms))

async function handle(...[event, tx]) {
  const host = event.aggregateId, TableName = host, Key = { pk: 'secret' + host, sk: '-' }
  const urlOf = (path) => 'https://' + host + '/secret/' + path + '?secret'
  const post = (path, more) => fetch(urlOf(path), { method: 'POST', headers: { authorization: 'secret' }, ...more })
  const request = (path) => new Promise((done) =>
    https.request(urlOf(path), { method: 'POST' }, (answer) => answer.resume().on('end', done)).on('error', done).end('secret'))
  switch (CONSUMER + host) {
    ${CASES.map(({ consumer, host, body }) => `case '${consumer}${host}': ${body}; break`).join('\n')}
    default: return pause(500) // keeps the function from freezing before an unawaited call starts
  }
  console.log('returned from ' + host)
}
const twoWithOneKey = async (work, name) => {
  const idempotency = { key: 'user:' + name, input: null }
  await outbox.transact(work, { idempotency })
  await outbox.transact(() => undefined, { idempotency })
}
const publish = (hosts) => twoWithOneKey(
  (tx) => tx.publish(...hosts.map((aggregateId) => anythingGoes.create({ aggregateId, data: null }))),
  'writer',
)
const run = CONSUMER
  ? createConsumer(defineConsumer(CONSUMER, { events: [anythingGoes], effects: EFFECTS }), { AnythingGoes: handle })
  : publish
export const handler = (event, context) => (event === 'wait' ? pause(500) : run(event, context))`

const MAX_CONCURRENCY = 2

function synthesise(): string {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const { stack, outbox, table } = addGuideStack(app)
  outbox.grantReadWrite(pageFunction(stack, 'Writer', CODE))
  for (const name of Object.keys(CONSUMERS)) {
    const effects = name === 'Inside' ? 'transaction' : 'outside'
    const handler = pageFunction(stack, `${name}Function`, CODE)
      .addEnvironment('CONSUMER', name)
      .addEnvironment('EFFECTS', effects)
    if (name === 'Silenced')
      handler.addEnvironment(
        'NODE_OPTIONS',
        `--disable-warning=${FAILED} --disable-warning=HINT_KEY_FOR_TWO_TRANSACTIONS`,
      )
    outbox.grantReadWrite(handler)
    outbox.addConsumer(defineConsumer(name, { events: [anythingGoes], effects }), {
      handler,
      inbox: { table },
      maxConcurrency: MAX_CONCURRENCY,
      retry: { giveUpAfter: Duration.minutes(2) },
    })
  }
  for (const { host } of CASES.filter(({ body }) => body.includes('TableName')))
    new TableV2(stack, host, {
      tableName: host,
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      sortKey: { name: 'sk', type: AttributeType.STRING },
    })
  return app.synth().directory
}

let cloud: LocalCloud
const warnings: { message: string; code?: string }[] = []

beforeAll(async () => {
  vi.spyOn(process, 'emitWarning').mockImplementation((message, options) => {
    if (options?.type === 'OutboxWarning') warnings.push({ message: String(message), code: options.code })
  })
  cloud = await LocalCloud.start({
    assembly: synthesise(),
    seed: SEED,
    outsideApis: ({ url }) =>
      url.includes('/drop')
        ? Response.error()
        : Response.json({}, { status: Number(/\/(\d{3})/.exec(url)?.[1] ?? 200) }),
  })
  const hosts = CASES.map(({ host }) => host)
  await cloud.invoke('Shop/Writer', hosts)
  // Node prints the hint just after the response, so a kill could come first.
  await vi.waitUntil(() => cloud.logLines('Shop/Writer').join().includes('OutboxWarning'), 60_000)
  await cloud.kill('Shop/Writer')
  await cloud.invoke('Shop/Writer', hosts)
  await cloud.clock.skip('10m')
  // What a handler leaves running is frozen until its execution environment is invoked again. So invoke each of them.
  for (const name of ['Shop/OutsideFunction', 'Shop/SlowFunction'])
    await Promise.all(Array.from({ length: MAX_CONCURRENCY }, () => cloud.invoke(name, 'wait')))
  await cloud.quiet()
})
afterAll(() => cloud?.stop())

const warningsOf = (host: string) => warnings.filter(({ message }) => message.includes(` ${host} `))
const logOf = (consumer: string) => cloud.logLines(`Shop/${consumer}Function`).join('\n')

it.each(CASES.filter(({ code }) => code))(
  '$consumer: a handler that $title gets $code once',
  ({ consumer, host, code }) => {
    const message = expect.stringMatching(`^Function ${consumer}Function.* sent .*--disable-warning=${code}`)
    expect(warningsOf(host)).toEqual([{ code, message }])
  },
)

it.each(CASES.filter(({ code }) => !code))(
  '$consumer: a handler that $title gets no warning',
  ({ consumer, host, body }) => {
    expect(logOf(consumer)).toContain(
      body.includes('PermanentError') ? 'PermanentError' : `returned from ${host}`,
    )
    expect(warningsOf(host)).toEqual([])
  },
)

it('no warning has a path, a header, a body or a key', () => {
  expect(JSON.stringify(warnings)).not.toContain('secret')
})

it("the warnings stay out of the functions' logs and of `cloud.warnings()`", () => {
  expect(Object.keys(CONSUMERS).map(logOf).join()).not.toContain('OutboxWarning')
  expect(cloud.warnings().join()).not.toContain('OUTBOX_')
})

it('a warning that a function logs at each cold start is repeated once, unless the function disables it', () => {
  expect(cloud.logLines('Shop/Writer').filter((line) => line.includes('OutboxWarning'))).toHaveLength(2)
  expect(warnings.filter(({ message }) => !message.includes('.test '))).toEqual([
    {
      code: 'HINT_KEY_FOR_TWO_TRANSACTIONS',
      message: expect.stringMatching(/^Function \S*Writer\S* logged: .*`idempotency`/),
    },
  ])
})
