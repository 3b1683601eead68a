// The guide's move, for an app whose bus has its own stack. Each test builds on the last.

import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { afterAll, expect, it } from 'vitest'
import { signIn } from '../../cli/test/commands/set-up.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { runCli } from '../support/cli/run-cli.js'
import { shopInSteps } from './shop-in-steps.js'

const { assemblyOf, remove } = await shopInSteps('Shared')
const cloud = await startEnforcedCloud({ assembly: assemblyOf(0) })
const documents = DynamoDBDocument.from(new DynamoDBClient(cloud.clientConfig))

afterAll(async () => {
  documents.destroy()
  await cloud.stop()
  await remove()
})

async function checkOut(userName: string, times = 1): Promise<void> {
  const Item = { userName, revision: userName, items: [{ product: 'tea', price: 4 }] }
  await documents.put({ TableName: cloud.physicalId('Shop/Baskets'), Item })
  const request = { pathParameters: { userName }, headers: { 'idempotency-key': 'first' } }
  for (let sent = 0; sent < times; sent += 1)
    expect(await cloud.invoke('Shop/Checkout', request)).toMatchObject({ kind: 'success' })
  await cloud.clock.advance('1m')
}

async function emailsTo(userName: string): Promise<number> {
  const { Items = [] } = await documents.scan({ TableName: cloud.physicalId('Shop/Emails') })
  return Items.filter(({ orderId }) => orderId === userName).length
}

/** The relay does not learn that EventBridge took the event, and sends it again. */
async function checkOutWithDuplicate(userName: string): Promise<void> {
  cloud.faults.inject({
    service: 'events',
    operation: 'PutEvents',
    caller: 'Shared/Outbox/Relay',
    kind: 'lost-answer',
    times: 1,
  })
  await checkOut(userName)
  const details = cloud.events().map(({ detailText }) => JSON.parse(detailText))
  const ids = details
    .filter(({ orderId }) => orderId === userName)
    .map(({ _outbox }) => _outbox.metadata.eventId)
  expect(ids).toEqual([expect.any(String), ids[0]])
}

/** Does what `cdk deploy --exclusively Shop` and then `cdk deploy --all` do. */
async function deployShopFirst(from: number, to: number): Promise<void> {
  const mixed = `${assemblyOf(to)}-from-${from}`
  for (const step of [from, to]) await cp(assemblyOf(step), mixed, { recursive: true })
  for (const file of ['Shared.template.json', 'Shared.assets.json'])
    await cp(join(assemblyOf(from), file), join(mixed, file))
  await cloud.deploy(mixed)
  await cloud.deploy(assemblyOf(to))
}

it('with only the writer converted, a repeated request in an outage reaches the old handler once', async () => {
  for (const step of [1, 2]) await cloud.deploy(assemblyOf(step))
  const repair = cloud.faults.inject({ service: 'events', operation: 'PutEvents', kind: 'throttle' })
  await checkOut('first', 2)
  expect(await emailsTo('first')).toBe(0)
  repair()
  await cloud.clock.advance('5m')
  expect(await emailsTo('first')).toBe(1)

  await signIn(cloud)
  const { code, out } = await runCli([
    'doctor',
    '--stack',
    'Shared',
    '--endpoint-url',
    cloud.endpoint,
    '--region',
    cloud.region,
  ])
  expect(code, out).toBe(0)
  expect(out).toMatch(/^warning +other rules/m)
})

it('the old handler sees a duplicate, and the converted one does not', async () => {
  await checkOutWithDuplicate('second')
  for (const step of [3, 4]) await cloud.deploy(assemblyOf(step))
  await checkOutWithDuplicate('third')
  expect([await emailsTo('second'), await emailsTo('third')]).toEqual([2, 1])
})

it("the clean-up and the rollbacks deploy if the functions' stack goes first", async () => {
  await expect(cloud.deploy(assemblyOf(5))).rejects.toThrow(/export/i)
  await deployShopFirst(4, 5)
  await cloud.deploy(assemblyOf(4))
  await deployShopFirst(4, 3)
  await deployShopFirst(3, 2)
  await cloud.deploy(assemblyOf(1))
  await expect(cloud.deploy(assemblyOf(0))).rejects.toThrow(/export/i)
  await deployShopFirst(1, 0)
  await checkOut('fourth')
  expect(await emailsTo('fourth')).toBe(1)
})
