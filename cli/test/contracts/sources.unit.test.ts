import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineEvent } from 'serverless-outbox'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { planContracts, writeContracts } from '../../contracts/contracts-folder.js'
import { contractsOf } from '../../contracts/definitions.js'

const define = (source: string | undefined) =>
  defineEvent('Billed', { version: 1, aggregateType: 'Order', schema: z.object({}), source })

it.each([
  [undefined, 'billing', true],
  ['billing', 'invoices', false],
  ['billing', undefined, false],
])('a change of source from %s to %s is compatible: %s', async (before, now, compatible) => {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-contracts-'))
  await writeContracts(await planContracts(contractsOf([define(before)]), folder))
  const { events } = await planContracts(contractsOf([define(now)]), folder)
  expect(events).toMatchObject([{ state: 'changed', compatible }])
  expect(JSON.stringify(events)).toContain('billing')
})

it('one folder cannot have the same event of two sources', () => {
  expect(() => contractsOf([define('a'), define('b')])).toThrow('two with different sources')
})
