import { defineEvent, Outbox } from 'serverless-outbox'
import { describe, expect, it, vi } from 'vitest'
import * as z from 'zod'
import { setUpCliCloud } from '../support/cli/cli-cloud.js'
import { runInShop } from '../support/cli/run-cli.js'
import { editRow, readRows } from '../support/cloud/rows.js'

const data = { metadata: { domain: 'orders' }, data: { id: 'o-1' } }
const definitions = (['flat', 'bare'] as const).map((shape) =>
  defineEvent(shape, { version: 1, aggregateType: 'Thing', schema: z.looseObject({}), shape }),
)

describe.each([
  ['classic', {}],
  ['custom', { customEventBus: true }],
] as const)('flat and bare events on a %s bus', async (_, bus) => {
  const setup = await setUpCliCloud({ ...bus, archive: true, monitoring: false })
  const { cloud, documents, tableName } = setup
  const outbox = new Outbox({ tableName, source: 'shop', client: documents, clock: cloud.clock })
  const create = (aggregateId: string) =>
    definitions.map((definition) => definition.create({ aggregateId, data }))
  const written = async (aggregateId: string) =>
    (await readRows(setup))
      .filter(({ pk }) => pk === `OUTBOX#Thing#${aggregateId}`)
      .map(({ obDetail }) => obDetail)
  async function sentDuring(work: () => Promise<unknown>) {
    const before = cloud.events().length
    await work()
    await cloud.clock.advance('1m')
    const shopEvents = cloud
      .events()
      .slice(before)
      .filter(({ envelope }) => envelope['source'] === 'shop')
    return shopEvents.map(({ detailText }) => detailText).toSorted()
  }
  async function runCommand(...args: string[]) {
    vi.stubEnv('AWS_ACCESS_KEY_ID', cloud.clientConfig.credentials.accessKeyId)
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', cloud.clientConfig.credentials.secretAccessKey)
    const ran = await runInShop(cloud, [...args, '--yes'])
    vi.unstubAllEnvs()
    expect(ran.code, ran.error).toBe(0)
  }

  it('keep their bytes through a redrive and a replay from the archive', async () => {
    const events = create('dead')
    const items = (
      await outbox
        .batch()
        .add(...events)
        .items()
    ).map(({ Put }) => Put?.Item ?? {})
    const details = items.map(({ obDetail }) => obDetail).toSorted()
    expect(details.map((text) => JSON.parse(text))).toEqual([{ _outbox: expect.anything(), ...data }, data])
    const broken = () =>
      outbox.transact((tx) => {
        for (const item of items) tx.put({ Item: { ...item, obSource: 'aws.broken' } })
      })
    expect(await sentDuring(broken)).toEqual([])
    for (const event of events) await editRow(setup, event, { obSource: 'shop' })

    expect(await sentDuring(() => runCommand('redrive', '--all'))).toEqual(details)

    for (const event of events) await editRow(setup, event, { obDue: '2020-01-01T00:00:00.000Z#00000000' })
    await cloud.clock.advance('1m')
    expect(await written('dead')).toEqual([])
    expect(await sentDuring(() => runCommand('replay', '--since', '1h'))).toEqual(details)
  })

  it('keep their bytes when the relay retries them', async () => {
    const service = 'customEventBus' in bus ? 'eventsv2' : 'events'
    cloud.faults.inject({
      caller: 'Shop/Outbox/Relay',
      service,
      operation: 'PutEvents',
      kind: 'server-error',
      times: 1,
    })

    const sent = await sentDuring(() => outbox.transact((tx) => tx.publish(...create('retried'))))

    expect(sent).toHaveLength(2)
    expect(sent).toEqual((await written('retried')).toSorted())
    expect(
      cloud.calls({ service, operation: 'PutEvents', caller: 'Shop/Outbox/Relay' }).length,
    ).toBeGreaterThan(1)
  })
})
