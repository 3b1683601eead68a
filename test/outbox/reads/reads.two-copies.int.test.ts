import { mkdtemp, rm } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'esbuild'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import type { Outbox } from '../../../lib/index.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { capturedOutput } from '../../support/output.js'
import { newEvent, setUpReads } from '../set-up-reads.js'

const engine = useDynamoDbEngine()
capturedOutput()
afterEach(() => void vi.useRealTimers().unstubAllEnvs())

/** The copy has its own SDK too. */
async function loadOtherOutbox(): Promise<typeof Outbox> {
  const directory = await mkdtemp(join(tmpdir(), 'outbox-copy-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const outfile = join(directory, 'copy.cjs')
  await build({ entryPoints: ['lib/outbox/outbox.ts'], bundle: true, platform: 'node', outfile })
  return createRequire(import.meta.url)(outfile).Outbox
}

it('a handler whose outbox is from another copy of the package runs again after a stale read, and wastes no commit', async () => {
  const OtherOutbox = await loadOtherOutbox()
  const { tableName, client, seed, add, deliver, stored, sent } = setUpReads(await engine.table())
  const Key = { pk: 'a', sk: '-' }
  const others = { tags: new Set(['b', 'a']), bytes: Uint8Array.of(1), map: { list: [0.1] } }
  await seed({ ...Key, ...others, n: 0 })
  // The locks are leases, which a busy machine could outlast.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const errors = await deliver(
    async (_, tx) => {
      const item = await tx.get<{ n: number }>({ Key })
      // This makes the last event's read stale, so DynamoDB rejects one commit.
      if (item?.n === 4) await add(Key, 'n', 100)
      tx.put({ Item: { ...item, n: (item?.n ?? 0) + 1 } })
    },
    Array.from({ length: 5 }, () => newEvent()),
    { outbox: new OtherOutbox({ tableName, client, source: 'shop' }) },
  )
  expect(errors).toEqual([])
  expect(await stored(Key)).toMatchObject({ ...others, n: 105 })
  expect(sent.filter((name) => name === 'TransactWriteItems')).toHaveLength(6)
})
