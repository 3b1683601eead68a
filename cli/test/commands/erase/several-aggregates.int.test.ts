import { randomUUID } from 'node:crypto'
import { gunzipSync, gzipSync } from 'node:zlib'
import { GetObjectCommand, PutObjectCommand, S3, S3Client } from '@aws-sdk/client-s3'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { Stack } from 'aws-cdk-lib'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { mapConcurrently } from '../../../../lib/util/collections.js'
import { archived } from '../../../../test/support/archive/objects.js'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { readRows, untilSettled } from '../../../../test/support/cloud/rows.js'
import { thingHappened } from '../../../../test/support/events.js'
import type { EraseDocument } from '../../../commands/erase/report-json.js'
import { addFunction, defineRepeatable, otherEvent, signIn } from '../set-up.js'
import { useShortPolls } from './short-polls.js'

useShortPolls()
const setup = await setUpCliCloud({ archive: true, monitoring: false }, (shop, outbox) => {
  const mail = outbox.addConsumer(defineRepeatable('Mail', otherEvent), {
    handler: addFunction(shop, 'Handler'),
    fifo: true,
  })
  const eraser = addFunction(new Stack(shop.node.root, 'Ops'), 'Eraser')
  outbox.grantErase(eraser)
  mail.grantErase(eraser)
})
const { cloud, queues, outboxName, write, writeBroken } = setup
const Bucket = cloud.physicalId('Shop/Outbox/Archive')
const s3 = new S3({ ...cloud.clientConfig, forcePathStyle: true })
afterAll(() => s3.destroy())

const place = ['--stack', 'Shop', '--endpoint-url', cloud.endpoint, '--region', cloud.region]
const createIds = (prefix: string, length: number) => Array.from({ length }, (_, at) => `${prefix}-${at}`)
const toNames = (ids: readonly string[]) => ids.map((id) => `Thing/${id}`).join(' ')
const createLine = (aggregateId: string) =>
  JSON.stringify(archived(randomUUID(), { aggregateType: 'Thing', aggregateId }))
const settle = () =>
  untilSettled(cloud, async () =>
    (await readRows(setup)).every(({ obShard }) => /^[ADS]#/.test(String(obShard))),
  )
const countRows = async (prefix: string) =>
  (await readRows(setup)).filter(({ pk }) => String(pk).includes(`#${prefix}`)).length

async function erase(words: string, ask?: (question: string) => Promise<string>) {
  await signIn(cloud, 'Ops/Eraser')
  return runCli(['erase', ...words.split(' '), ...place], ask)
}

/** @returns a function that reads the lines of these objects */
async function archive(day: string, objects: readonly (readonly string[])[]) {
  const stored = objects.map((lines) => ({
    Key: `${outboxName}/date=${day}/hour=09/${randomUUID()}.ndjson.gz`,
    Body: gzipSync(`${lines.join('\n')}\n`),
  }))
  await mapConcurrently(stored, (object) => s3.putObject({ Bucket, ...object }), { concurrency: 8 })
  const read = async ({ Key }: { Key: string }) => {
    const bytes = await (await s3.getObject({ Bucket, Key })).Body?.transformToByteArray()
    return gunzipSync(bytes ?? '')
      .toString()
      .split('\n')
      .slice(0, -1)
  }
  return () => mapConcurrently(stored, read, { concurrency: 8 })
}

/** All letters are in one FIFO group, of which SQS shows ten. */
async function addDeadLetter(aggregateId: string): Promise<void> {
  const event = eventBridgeEvent(thingHappened.create({ aggregateId, data: { text: 'x' } }), {
    source: 'shop',
  })
  const QueueUrl = cloud.physicalId('Shop/Outbox/Mail/DeadLetterQueue')
  const fifo = { MessageGroupId: 'all', MessageDeduplicationId: randomUUID() }
  await queues.send(new SendMessageCommand({ QueueUrl, MessageBody: JSON.stringify(event), ...fifo }))
}

function watchS3(before: (command: unknown) => void): void {
  const { send } = S3Client.prototype
  const spy = vi.spyOn(S3Client.prototype, 'send').mockImplementation(function (this: S3Client, ...args) {
    before(args[0])
    return Reflect.apply(send, this, args)
  })
  onTestFinished(() => spy.mockRestore())
}

it('shows one plan, asks once, and takes a repeated name once', async () => {
  for (const id of ['asked-0', 'asked-1', 'asked-1']) await write(id)
  await settle()
  const ask = vi.fn(async () => 'y')
  const { code, out, error } = await erase('Thing/asked-0 Thing/asked-1 Thing/asked-0 thing/asked-1', ask)
  expect(ask.mock.calls).toEqual([[expect.stringContaining('these 3 aggregates')]])
  expect(error).toMatch(/the ID asked-1:\nPLACE +FOUND\ntable +2\n/)
  expect(out).toMatch(/Found no events of thing\/asked-1.*\nErased the events of 2 of 3 aggregates.\n$/)
  expect([code, await countRows('asked')]).toEqual([0, 0])
})

it('erases nothing if one name is malformed, looks mistyped, or has an undelivered event', async () => {
  await write('refused-0')
  await write('refused-1', new Date(Date.now() + 3_600_000))
  await settle()
  for (const [name, code, why] of [
    ['refused-1', 2, /'refused-1' is invalid.*Expected <Type>\/<id>/],
    ['thing/refused-1', 1, /Did you mean Thing\/refused-1\?\n.*leave out thing\/refused-1/],
    ['Thing/refused-1,Thing/none', 1, /It looks like a list, and its parts have events/],
    ['Thing/refused-1', 1, /some events of Thing\/refused-1 are not delivered/],
  ] as const)
    expect(await erase(`Thing/refused-0 ${name} --yes`)).toEqual({
      code,
      out: '',
      error: expect.stringMatching(why),
    })
  expect(await countRows('refused')).toBe(2)
})

it('fails for one aggregate, and still erases and reports the others', async () => {
  const ids = createIds('mixed', 3)
  const edited = '{"note":"mixed-0"}'
  const read = await archive('2026-11-01', [[edited, createLine('mixed-1'), createLine('mixed-1')]])
  await writeBroken('mixed-2')
  await addDeadLetter('mixed-1')
  await settle()
  const { code, out } = await erase(`${toNames(ids)} --yes --undelivered --json`)
  const { aggregates, ...rest } = JSON.parse(out) as { aggregates: EraseDocument[] }
  expect([code, rest]).toEqual([1, { outbox: outboxName, dryRun: false, complete: false }])
  // The places are the table, the notices, the consumer and the archive.
  expect(
    aggregates.map((one) => [one.aggregateId, one.complete, one.places.map(({ events }) => events)]),
  ).toEqual([
    ['mixed-0', false, [0, 0, 0, 0]],
    ['mixed-1', true, [0, 0, 1, 2]],
    ['mixed-2', true, [1, 1, 0, 0]],
  ])
  expect(await read()).toEqual([[edited]])
})

it('finishes an interrupted erasure of 20 aggregates, and leaves every other line', async () => {
  const ids = createIds('stopped', 20)
  for (const id of [...ids, 'bystander']) {
    await write(id)
    await addDeadLetter(id)
  }
  await settle()
  const objects = ids.map((id, at) => [id, `${id}x`, `stopped-${19 - at}`, 'bystander'].map(createLine))
  const others = objects.map((lines) => lines.filter((_, at) => at % 2 === 1))
  const read = await archive('2026-11-02', objects)
  let rewrites = 0
  watchS3((command) => {
    if (command instanceof PutObjectCommand && ++rewrites === 5) process.emit('SIGINT')
  })
  const command = `${toNames(ids)} --yes --undelivered`

  expect(await erase(command)).toMatchObject({
    code: 1,
    out: expect.stringContaining('archive: interrupted'),
  })
  expect(new Set((await read()).map(({ length }) => length))).toEqual(new Set([2, 4]))

  expect(await erase(command)).toMatchObject({ code: 0 })
  expect(await read()).toEqual(others)
  expect([await countRows('stopped'), await countRows('bystander')]).toEqual([0, 1])
  await signIn(cloud)
  const { out } = await runCli(['list', '--status', 'dead', '--consumer', 'Mail', ...place])
  expect(out.match(/Thing\/\S+/g)).toEqual(['Thing/bystander'])
})

describe('--archive-since', () => {
  const FLAGS = '--yes --archive-since 2026-10-02T09:30Z'
  const createVersion = (aggregateId: string, aggregateVersion?: number, day = '2026-10-02') =>
    JSON.stringify(
      archived(randomUUID(), {
        aggregateType: 'Thing',
        aggregateId,
        occurredAt: `${day}T09:00:00.000Z`,
        detail: JSON.stringify({ metadata: { aggregateVersion, eventIndex: 0, eventCount: 1 } }),
      }),
    )

  it('fails each time while the versions show that older objects may have events', async () => {
    const [first, second, third] = [1, 2, 3].map((version) => createVersion('late', version))
    const readOlder = await archive('2026-10-01', [[first]])
    const readNewer = await archive('2026-10-02', [[third, second]])
    for (let run = 0; run < 2; run += 1)
      expect(await erase(`Thing/late ${FLAGS}`)).toMatchObject({
        code: 1,
        out: expect.stringMatching(/^not reached +archive before 2026-10-02T09:00:00.000Z: .* version 2/m),
      })
    expect([await readOlder(), await readNewer()]).toEqual([[[first]], [[second]]])

    expect((await erase('Thing/late --yes --archive-since 2026-10-01')).code).toBe(0)
    expect([await readOlder(), await readNewer()]).toEqual([[[]], [[]]])
  })

  it('fails if it finds an event from before that time', async () => {
    await archive('2026-10-02', [[createVersion('early', undefined, '2026-10-01')]])
    expect(await erase(`Thing/early ${FLAGS}`)).toMatchObject({
      code: 1,
      out: expect.stringContaining('has an event from 2026-10-01'),
    })
  })

  it('succeeds without such a sign, and says what it has not searched', async () => {
    await archive('2026-10-02', [
      [createVersion('whole', 2), createVersion('whole', 1), createVersion('plain')],
    ])
    const { code, out } = await erase(`Thing/whole Thing/plain ${FLAGS}`)
    expect(out).toMatch(/^not checked +archive before 2026-10-02T09:00:00.000Z/m)
    expect(out).toContain(
      '2 of 2 aggregates. The archive was searched only from 2026-10-02T09:30:00.000Z on.',
    )
    expect(code).toBe(0)
  })
})

it('downloads each of 1,000 objects once for 20 aggregates, and again only to rewrite it', async () => {
  const ids = createIds('counted', 20)
  // Each aggregate has events in five objects.
  const owners = createIds('other', 1_000).map((other, at) =>
    at % 10 === 0 ? `counted-${(at / 10) % 20}` : other,
  )
  await archive(
    '2026-11-03',
    owners.map((id) => [createLine(id)]),
  )
  let downloads = 0
  watchS3((command) => {
    if (command instanceof GetObjectCommand) downloads += 1
  })
  const { code, out } = await erase(`${toNames(ids)} --yes --archive-since 2026-11-03T00:00Z`)
  expect(out.match(/^archive +5$/gm)).toHaveLength(20)
  expect([code, downloads]).toEqual([0, 1_100])
})
