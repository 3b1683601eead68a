import { DeleteBucketCommand, DeleteObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { BatchWriteCommand } from '@aws-sdk/lib-dynamodb'
import pMap from 'p-map'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { newFence } from '../../../../lib/store/row.js'
import { archived, packed } from '../../../../test/support/archive/objects.js'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { run } from '../../../commands/run.js'
import { registerRunningCloud } from '../../../commands/running-cloud.js'
import * as findOutbox from '../../../commands/shared/aws/find-outbox.js'
import { signIn } from '../set-up.js'

const HOUR = 60 * 60_000
/** More than the number of index entries that `doctor` inspects one by one. */
const ROWS = 5_100

const setup = await setUpCliCloud({ archive: true })
const { cloud, folder, documents, tableName, outboxName } = setup
const local = `--local=${folder}`
const unregister = await registerRunningCloud(folder, cloud)
const bucket = cloud.physicalId('Shop/Outbox/Archive')
const s3 = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
const key = `${outboxName}/date=2026-11-30/hour=09/one.ndjson.gz`
afterAll(async () => {
  await unregister()
  s3.destroy()
})

beforeAll(async () => {
  // Block the sweeper, which would otherwise archive the rows.
  cloud.faults.inject({ service: 'dynamodb', caller: 'Shop/Outbox/Sweeper', kind: 'unavailable' })
  const due = newFence(Date.now() - 7 * HOUR)
  const waiting = Array.from({ length: ROWS }, (_, place) => ({
    pk: 'OUTBOX#Thing#many',
    sk: `waits-${place}`,
    obStatus: 'PUBLISHED',
    obShard: `A#${cloud.region}#05`,
    obDue: due,
  }))
  const dead = { ...waiting[0], sk: 'dead', obStatus: 'DEAD', obShard: `D#${cloud.region}#05` }
  // Several shards, so that some of them come before and some after the other rows in a scan of the index.
  const strays = Array.from({ length: 8 }, (_, place) => ({
    ...waiting[0],
    sk: `stray-${place}`,
    obShard: `R#${cloud.region}#9${place}`,
  }))
  const items = [...waiting, dead, ...strays]
  const batches = Array.from({ length: Math.ceil(items.length / 25) }, (_, batch) =>
    items.slice(batch * 25, batch * 25 + 25),
  )
  await pMap(
    batches,
    (batch) =>
      documents.send(
        new BatchWriteCommand({
          RequestItems: { [tableName]: batch.map((Item) => ({ PutRequest: { Item } })) },
        }),
      ),
    { concurrency: 8 },
  )
  await s3.send(
    new PutObjectCommand({ Bucket: bucket, Key: key, Body: packed(archived('a'), archived('b')) }),
  )
})

describe('status', () => {
  it('marks only the counts that are lower bounds', async () => {
    const { out } = await runCli(['status', local])
    expect(out).toMatch(/^waiting for archive +1000 or more$/m)
    expect(out).toMatch(/^dead +1$/m)
    expect(out).toMatch(/^pending +0$/m)
    expect(JSON.parse((await runCli(['status', local, '--json'])).out)).toMatchObject({
      dead: 1,
      waitingForArchive: 1_000,
      isWhole: false,
      lowerBounds: ['waitingForArchive'],
    })
  })
})

describe('doctor', () => {
  it("finds stray rows among thousands that wait for the archive, and reports the archive's delay", async () => {
    const { out } = await runCli(['doctor', local])
    expect(out).toMatch(/^ok +archive +bucket /m)
    expect(out).toMatch(/^problem +stray rows +An invalid owner.* hides 8 rows from the sweeper: /m)
    expect(out).toContain(`us-east-1, or a replica of the table: ${ROWS + 9} rows\n`)
    expect(out).toMatch(
      /^problem +waiting for archive +Published events have been due for the archive for 7 h \d+ min$/m,
    )
  })
})

describe('archive', () => {
  it('cat stops when its output is closed', async () => {
    const lines: string[] = []
    const code = await run(['archive', 'cat', local], {
      out: (line) => void lines.push(line),
      error: () => undefined,
      isClosed: () => lines.length > 0,
    })
    expect({ code, ids: lines.map((line) => JSON.parse(line).eventId) }).toEqual({ code: 0, ids: ['a'] })
  })

  it('ls and cat read the archive in --bucket without a stack', async () => {
    await signIn(cloud)
    vi.stubEnv('AWS_REGION', cloud.region)
    const flags = ['--table', tableName, '--outbox', outboxName, '--endpoint-url', cloud.endpoint]
    const listed = await runCli(['archive', 'ls', ...flags, '--bucket', bucket])
    expect(listed).toMatchObject({ code: 0, out: expect.stringContaining(key) })
    const printed = await runCli(['archive', 'cat', ...flags, '--bucket', bucket])
    expect(printed.out.trim().split('\n')).toHaveLength(2)
  })

  it.each(['ls', 'cat'])('%s fails for a range that has left the table without an archive', async (name) => {
    // An outbox whose archive was switched off, and whose stack's events no longer show when.
    const finding = vi.spyOn(findOutbox, 'findOutbox').mockResolvedValue({
      name: outboxName,
      stack: 'Forgotten',
      tableName: 'gone',
      keys: { partitionKey: 'pk', sortKey: 'sk' },
      ttlAttribute: 'obExpiresAt',
      environment: { OUTBOX_RETENTION_SECONDS: '86400' },
    })
    onTestFinished(() => finding.mockRestore())
    const flags = [local, '--bucket', bucket]
    expect(await runCli(['archive', name, ...flags, '--since', '1d'])).toMatchObject({ code: 0 })
    expect(await runCli(['archive', name, ...flags, '--since', '2d'])).toMatchObject({
      code: 1,
      error: expect.stringContaining('may have expired, and are in no archive'),
    })
  })
})

it('doctor reports a deleted archive bucket', async () => {
  await s3.send(new DeleteObjectCommand({ Bucket: bucket, Key: key }))
  await s3.send(new DeleteBucketCommand({ Bucket: bucket }))
  const { code, out } = await runCli(['doctor', local])
  expect(code).toBe(1)
  expect(out).toContain(`There is no bucket ${bucket}, so events wait in the table to be archived\n`)
})
