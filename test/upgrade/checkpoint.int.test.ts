// Format 7 adds the hourly check's checkpoint. The recording is from a run in the local cloud, with its bytes as base64.
import { readFileSync } from 'node:fs'
import { gunzipSync, gzipSync } from 'node:zlib'
import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import type { VerifyContext } from '../../cli/commands/verify/options.js'
import { CheckpointStore } from '../../cli/verifier/checkpoint.js'
import { isOutboxKey, withoutOutboxItems } from '../../lib/index.js'
import { items, setUpFormats, tableWith } from './set-up-formats.js'

const engine = setUpFormats()
const { checkpoint: recorded } = JSON.parse(readFileSync(new URL('formats/7.json', import.meta.url), 'utf8'))
const bytes = Buffer.from(recorded.obCheckpoint, 'base64')

async function setUp({ obCheckpoint = bytes, region = 'us-east-1' } = {}) {
  const table = await tableWith(engine, [{ ...recorded, obCheckpoint, expiresAt: 5e9 }])
  const outbox = { ...table, name: 'Shop-Outbox-79FBB8D3', ttlAttribute: 'expiresAt', environment: {} }
  const context = { clients: { documents: table.client, region: async () => region }, outbox, clock: Date }
  return { table, store: new CheckpointStore(context as unknown as VerifyContext) }
}

it('reads the recorded checkpoint whole, and writes it in the same format', async () => {
  const { table, store } = await setUp()
  const checkpoint = (await store.read()) ?? expect.unreachable()
  expect(checkpoint).toMatchObject({
    until: 1_798_582_740_680,
    open: [{ aggregateId: 'lost', openFor: ['Mail'], missedBy: ['Mail'] }],
  })
  expect(await store.save(checkpoint)).toBe(true)
  expect(await items(table)).toEqual([
    {
      ...recorded,
      obRevision: expect.any(String),
      expiresAt: expect.any(Number),
      obCheckpoint: expect.toSatisfy((written) => gunzipSync(written).equals(gunzipSync(bytes))),
    },
  ])
})

it("in format 12, it also has each type's first row, and the stacks that were passed over", async () => {
  const { checkpoint } = JSON.parse(
    readFileSync(new URL('formats/checkpoint-12.json', import.meta.url), 'utf8'),
  )
  const { store } = await setUp({ obCheckpoint: Buffer.from(checkpoint.obCheckpoint, 'base64') })
  expect(await store.read()).toMatchObject({
    newSince: 2_215_426_751_186,
    lastReadAt: 2_215_427_051_186,
    types: {
      since: 2_215_340_705_188,
      firstRows: [
        ['shop', 'Placed', 2_215_339_805_161],
        ['shop', 'Sent', 2_215_340_289_176],
      ],
    },
    waitingSince: { Team: 2_215_332_967_162 },
  })
})

it("does not take another Region's checkpoint", async () => {
  expect(await (await setUp({ region: 'eu-west-1' })).store.read()).toBeUndefined()
})

it.each([Buffer.from('edited'), gzipSync('{"format":2}')])(
  'says what to do about an unreadable checkpoint (%#)',
  async (obCheckpoint) => {
    await expect((await setUp({ obCheckpoint })).store.read()).rejects.toThrow(/OUTBOX-VERIFY#.*Delete it/)
  },
)

it("stays out of a service's scans and streams", async () => {
  const { table } = await setUp()
  const scan = new ScanCommand(withoutOutboxItems({ TableName: table.tableName }))
  expect(await table.client.send(scan)).toMatchObject({ ScannedCount: 1, Items: [] })
  expect(isOutboxKey(recorded.pk)).toBe(true)
})
