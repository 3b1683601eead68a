// The scheduled check and the commands, for an outbox with three sources. Each test continues where the one before ended.

import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { jsonResponse } from 'serverless-outbox/local'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { afterAll, expect, it } from 'vitest'
import { type Data, orderEvent } from '../commands/verify/definitions.js'
import { countsIn, type Deployed, setUp } from '../commands/verify/set-up.js'
import { runVerifier, VERIFIER } from './run.js'

const SOURCES = ['shop', 'billing', 'stock']
/** `carrier` is another service. */
const CONSUMERS: readonly Deployed[] = [
  { name: 'Ledger', types: ['Changed'], sources: ['shop', 'billing', 'carrier'] },
  { name: 'Stock', types: ['Changed'], sources: ['stock'], isInTeam: true },
  { name: 'Tracking', types: ['Changed'], sources: ['carrier'] },
]
const BEFORE = { additionalSources: ['billing'] }
const BAD = { isBad: true }

const change = (source: string, aggregateId: string, data: Data = {}) =>
  orderEvent('Changed', source).create({ aggregateId, aggregateVersion: 1, data })
const deadIn = (name: string) => ({
  consumers: expect.arrayContaining([expect.objectContaining({ name, state: 'dead' })]),
})

export async function testSeveralSources(props: TransactionalOutboxProps): Promise<void> {
  const { cloud, assembly, publish, cli, must, verify, purge, repair, effects } = await setUp(
    { ...props, ...BEFORE, verify: true },
    CONSUMERS,
  )
  const sqs = new SQSClient(cloud.clientConfig)
  afterAll(() => sqs.destroy())

  const readJson = async (...words: string[]) => {
    const { out, error } = await cli([...words, '--json'])
    expect(out, error).not.toBe('')
    return JSON.parse(out)
  }
  const publishEach = (id: string) => publish(...SOURCES.map((source) => change(source, `${id}-${source}`)))
  const deliverForeign = async (aggregateId: string, data?: Data) => {
    const MessageBody = JSON.stringify(eventBridgeEvent(change('carrier', aggregateId, data)))
    await sqs.send(
      new SendMessageCommand({ QueueUrl: cloud.physicalId('Shop/Outbox/Ledger/Queue'), MessageBody }),
    )
    await cloud.clock.advance('2s')
  }
  const deploy = async (changed: TransactionalOutboxProps) => {
    await cloud.deploy(assembly(CONSUMERS, changed))
    await cloud.clock.advance('6m')
  }
  const expectNoRename = async () => {
    const { code, out } = await cli(['doctor'], { role: 'Shop/OnCall' })
    expect(code, out).toBe(0)
    expect(out).not.toContain('former source')
    for (const source of SOURCES) {
      const recovery = await cli(['recover', '--from', `source:${source}`, '--dry-run'])
      expect(recovery.code, recovery.out).toBe(1)
    }
  }

  it('fails for an unlisted source that no consumer takes, if one handles the type', async () => {
    const unhandled = orderEvent('Counted', 'internal').create({ aggregateId: 'other', data: {} })
    await publish(change('shop', 'first'), unhandled)
    expect(await verify()).toMatchObject({ code: 0, complete: true, foreignConsumers: ['Tracking'] })

    await publish(change('mistyped', 'first'))
    const error = /A consumer handles Changed, but .* the unlisted source mistyped/
    expect(await verify()).toMatchObject({
      code: 1,
      complete: false,
      errors: [expect.stringMatching(error)],
      unwanted: expect.arrayContaining([{ type: 'Changed', schemaVersion: 1, events: 1 }]),
    })
    expect(await runVerifier(cloud)).toMatchObject({ missing: 0, completed: true, unchecked: [] })
    expect(cloud.logLines(VERIFIER).join('\n')).toMatch(error)
  })

  it('fails while the consumer of an unlisted source is unchecked', async () => {
    await publish(change('stock', 'unlisted'))
    const errors = [
      expect.stringMatching(/^Stock was not checked.*Add stock to.*--consumer Stock --consumer-stack Team/),
    ]
    expect(await verify()).toMatchObject({ code: 1, complete: false, errors, unwanted: [] })
    expect(countsIn(await verify(['--consumer', 'Stock', '--consumer-stack', 'Team']))).toEqual({
      Stock: { handled: 1 },
    })
    expect(await runVerifier(cloud)).toMatchObject({ completed: false, unchecked: ['Stock'] })
  })

  it("shows and erases that consumer's dead letter, because the aggregate's rows name the source", async () => {
    await publish(change('stock', 'private', BAD))
    await cloud.clock.advance('2m')
    expect.soft(await readJson('history', 'Order/private')).toMatchObject({ events: [deadIn('Stock')] })

    const refused = await cli(['erase', 'Order/private', '--yes'])
    expect(refused.out + refused.error).toMatch(/consumer Stock +1 +1 dead letter/)
    expect(refused.code).not.toBe(0)

    // A run that cannot read the consumer's route must leave the row, or the next one would not find the consumer.
    const operation = props.customEventBus ? 'DescribeSubscriber' : 'ListRules'
    const stop = cloud.intercept(async (call, next) =>
      call.operation === operation ? jsonResponse({ __type: 'AccessDeniedException' }, 400) : next(),
    )
    const denied = await cli(['erase', 'Order/private', '--undelivered', '--yes']).finally(stop)
    expect(denied).toMatchObject({ code: 1, out: expect.stringContaining('the events of stock are kept') })

    await must('erase', 'Order/private', '--undelivered')
    const letters = await cli(['list', '--consumer', 'Stock', '--consumer-stack', 'Team', '--status', 'dead'])
    expect(letters.out).toContain('no dead letters')
  })

  it('finds and resends a lost event of each source, once the third is listed', async () => {
    await deploy({ additionalSources: ['billing', 'stock'] })
    await publishEach('kept')
    await deliverForeign('parcel')
    await expectNoRename()

    for (const name of ['Ledger', 'Stock']) await must('pause', '--consumer', name)
    await publishEach('lost')
    for (const path of ['Shop/Outbox/Ledger', 'Team/Stock']) await purge(path)
    for (const name of ['Ledger', 'Stock']) await must('resume', '--consumer', name)
    await deliverForeign('letter')
    expect(await runVerifier(cloud)).toMatchObject({ missing: 3, completed: true, unchecked: [] })
    expect(cloud.logLines(VERIFIER).join('\n')).toMatch(/These were not checked.*\n.* Tracking/)

    await repair()
    expect(await runVerifier(cloud)).toMatchObject({ missing: 0, completed: true })
    const readEffects = (name: string) =>
      Promise.all(SOURCES.map((source) => effects(name, `lost-${source}`)))
    expect(await readEffects('Ledger')).toEqual([[1], [1], []])
    expect(await readEffects('Stock')).toEqual([[], [], [1]])
  })

  it("shows and erases each source's dead letters, and leaves another service's", async () => {
    await publish(change('billing', 'bad', BAD), change('stock', 'bad', BAD))
    await deliverForeign('bad', BAD)
    // A letter that lost its source on the way would not be erased.
    await must('redrive', '--consumer', 'Ledger', '--all')
    await cloud.clock.advance('2m')
    expect((await cli(['status'])).out).toContain('Stock')
    expect(await readJson('history', 'Order/bad')).toMatchObject({
      events: [deadIn('Ledger'), deadIn('Stock')],
      hints: expect.arrayContaining([expect.stringContaining('Left out 1 dead letter of Ledger')]),
    })

    const erased = await cli(['erase', 'Order/bad', '--undelivered', '--yes'])
    expect(erased.out + erased.error).toContain('its source is carrier')
    const listLetters = async (name: string) =>
      (await cli(['list', '--consumer', name, '--status', 'dead'])).out
    expect((await listLetters('Ledger')).match(/Changed/g)).toHaveLength(1)
    expect(await listLetters('Stock')).not.toContain('Changed')
    await must('drop', '--consumer', 'Ledger', '--all')
  })

  it('takes neither a swap of the default source nor a rollback for a rename', async () => {
    await deploy({ source: 'billing', additionalSources: ['shop', 'stock', 'kiosk'] })
    await publishEach('swapped')
    await expectNoRename()
    const swapped = await verify()
    expect(swapped).toMatchObject({ code: 0, complete: true })
    expect(countsIn(swapped)).toEqual({ Ledger: { handled: 2 }, Stock: { handled: 1 } })

    // Nobody takes this source. It is listed, so only the hint names it.
    await publish(change('kiosk', 'unheard'))
    expect((await cli(['verify'])).out).toMatch(
      /wrong source.*Changed.*1 event from kiosk.*is accounted for/s,
    )

    await deploy(BEFORE)
    await expectNoRename()
    expect(await verify()).toMatchObject({
      code: 1,
      missing: 0,
      errors: [expect.stringContaining('Stock was not checked'), expect.stringContaining('source kiosk')],
    })
  })
}
