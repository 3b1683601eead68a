// Upgrades a mailing's stack and code from 0.13.0, and rolls them back, while its backlog waits for the rate limit.

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { ScanCommand } from '@aws-sdk/client-dynamodb'
import { afterAll, expect, it } from 'vitest'
import { expectPaced, setUp, TWO_A_MINUTE } from '../local-cloud/rate-limit/set-up.js'
import { bundleFunction } from '../support/cloud/bundle-function.js'
import { checkOut, releaseConstructs } from '../support/earlier-releases.js'

const folder = checkOut('0.13.0', ['lib'])
afterAll(() => rmSync(folder, { recursive: true }))
const code = join(folder, 'code')
bundleFunction('test/local-cloud/rate-limit/mailer.ts', code, {
  'serverless-outbox': join(folder, 'lib/index.ts'),
})

const { cloud, clients, provider, assembly, publish, untilSent, countLeft } = await setUp({
  limit: TWO_A_MINUTE,
  consumers: { News: {}, Reset: {} },
  release: { constructs: await releaseConstructs('0.13.0'), code },
})

async function listAttributesOfLimit(): Promise<string[]> {
  const TableName = cloud.physicalId('Shop/Provider/Table')
  const { Items = [] } = await clients.dynamodb.send(new ScanCommand({ TableName }))
  return Items.flatMap(Object.keys)
}

/** The last failed mail is still waiting for its retry afterwards. */
async function failSomeCalls(): Promise<void> {
  const calls = provider.calls.length
  provider.isDown = true
  await cloud.clock.advance('1m')
  provider.isDown = false
  expect(provider.calls.length).toBeGreaterThan(calls)
}

it('an upgrade and its rollback send every mail of a backlog once, and keep the rate', async () => {
  const ids = [...(await publish('News', 16)), ...(await publish('Reset', 4))]
  await untilSent(2)
  await failSomeCalls()
  expect(await listAttributesOfLimit()).not.toContainEqual(expect.stringContaining('News'))

  await cloud.deploy(assembly({ release: undefined }))
  await untilSent(12, 30)
  await failSomeCalls()
  expect(await listAttributesOfLimit(), 'format 10').toContainEqual(expect.stringContaining('News'))

  await cloud.deploy(assembly())
  expect(provider.sent.length, 'mails before the rollback').toBeLessThan(16)
  await untilSent(ids.length, 30)

  expect([await countLeft('News'), await countLeft('Reset')].flat()).toEqual([0, 0, 0, 0])
  expect(provider.sent.toSorted()).toEqual(ids.toSorted())
  expectPaced(provider.calls, 30_000)
})
