import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import type { EventDefinition } from '../../../lib/event/event-types.js'
import { planContracts, writeContracts } from '../../contracts/contracts-folder.js'
import { contractsOf } from '../../contracts/definitions.js'
import { definition } from './set-up.js'

const CHANGE = 'from "Order" to "Purchase"'
const plain = z.object({ total: z.number() })
const union = z.union([plain, z.object({ cents: z.number() })])

it.each<[string, EventDefinition]>([
  ['an ordinary event', definition('Paid', plain)],
  ['a flat event', { ...definition('Paid', plain), shape: 'flat' }],
  ['a flat event with alternatives', { ...definition('Paid', union), shape: 'flat' }],
])('notices a changed aggregateType in %s', async (_, first) => {
  const folder = await mkdtemp(join(tmpdir(), 'contracts-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const plan = (change: object) =>
    planContracts(contractsOf([{ ...first, upcast: (data: unknown) => data, ...change }]), folder)
  await writeContracts(await plan({}))

  expect((await plan({ aggregateType: 'Purchase' })).aggregateChanges).toMatchObject([{ change: CHANGE }])
  expect(await plan({ version: 2 })).toMatchObject({ aggregateChanges: [], events: [{ warnings: [] }] })

  // The warning also comes if a version is skipped, and stays once the new version is written.
  const renamed = { version: 3, aggregateType: 'Purchase' }
  const warned = { compatible: true, warnings: [{ what: expect.stringContaining(CHANGE) }] }
  expect((await plan(renamed)).events).toMatchObject([{ ...warned, state: 'new' }])
  await writeContracts(await plan(renamed))
  expect((await plan(renamed)).events).toMatchObject([{ ...warned, state: 'unchanged' }])
})
