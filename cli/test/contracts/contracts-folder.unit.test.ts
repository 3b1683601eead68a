import { mkdtemp, rm, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineEvent } from 'serverless-outbox'
import { afterAll, expect, it } from 'vitest'
import { z } from 'zod'
import { planContracts, writeContracts } from '../../contracts/contracts-folder.js'
import { contractsOf } from '../../contracts/definitions.js'

const folder = await mkdtemp(join(tmpdir(), 'outbox-contracts-'))
afterAll(() => rm(folder, { recursive: true }))

function plan(description: string) {
  const schema = z.object({ id: z.string().describe(description) })
  return planContracts(
    contractsOf([defineEvent('Billed', { version: 1, aggregateType: 'Order', schema })]),
    folder,
  )
}

it('refuses each published file that is over 16 MB, and names it', async () => {
  const first = await plan('An ID')
  expect(first.files).toHaveLength(3)
  for (const { name } of first.files) {
    await writeContracts(first)
    await truncate(join(folder, name), 16_000_001)
    await expect(plan('An ID')).rejects.toThrow(`${name}\` is over the limit of 16 MB`)
  }
})

it('refuses to write a contract that it could not read again', async () => {
  await expect(plan('x'.repeat(16_000_000))).rejects.toThrow(
    "16 MB for a contract: make the event's schema smaller",
  )
})
