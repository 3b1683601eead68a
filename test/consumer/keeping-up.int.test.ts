import { SendMessageBatchCommand } from '@aws-sdk/client-sqs'
import { GetCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it, onTestFinished, vi } from 'vitest'
import { eventBridgeEvent } from '../../lib/testing/index.js'
import { chunk } from '../../lib/util/collections.js'
import { runHere } from '../cli/operate/run-here.js'
import { startOutboxCloud } from '../guarantees/outbox-cloud.js'
import { thingHappened } from '../support/thing-happened.js'
import { orderDeskFunction } from './order-desk-function.js'

it('a reversed backlog needs no wait for each event, and an operator can skip its gap', async () => {
  const { cloud, queues, documents } = await startOutboxCloud(
    () => ({ monitoring: false }),
    {},
    {},
    (stack, outbox) => {
      const handler = orderDeskFunction(stack, 'Handler', { HOLDS: 'true' })
      const consumer = outbox.addConsumer('Desk', { handler, allEventsOf: 'Thing', inbox: true, hold: {} })
      consumer.inboxTable?.grant(handler, 'dynamodb:UpdateItem')
      for (const id of ['Skipper', 'Operator']) {
        const role = orderDeskFunction(stack, id, {})
        outbox.grantOperate(role)
        consumer.grantOperate(role)
        if (id === 'Skipper') consumer.grantSkip(role)
      }
    },
  )
  onTestFinished(() => void vi.unstubAllEnvs())
  async function send(versions: readonly number[]): Promise<void> {
    for (const part of chunk(versions, 10)) {
      const Entries = part.map((aggregateVersion) => {
        const event = thingHappened.create({ aggregateId: 'a', aggregateVersion, data: { text: 'x' } })
        return { Id: `${aggregateVersion}`, MessageBody: JSON.stringify(eventBridgeEvent(event)) }
      })
      await queues.send(
        new SendMessageBatchCommand({ QueueUrl: cloud.physicalId('Shop/Outbox/Desk/Queue'), Entries }),
      )
    }
    await cloud.clock.advance('12s')
  }
  async function history(): Promise<string[]> {
    const TableName = cloud.physicalId('Shop/Outbox/Desk/Inbox')
    return (await documents.send(new GetCommand({ TableName, Key: { pk: 'HISTORY#a' } }))).Item?.['history']
  }
  async function skip(flags: string, role = 'Skipper', ask?: () => Promise<string>) {
    const { credentials } = await cloud.clientConfigAs(`Shop/${role}`)
    vi.stubEnv('AWS_ACCESS_KEY_ID', credentials.accessKeyId)
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', credentials.secretAccessKey)
    const place = `--stack Shop --endpoint-url ${cloud.endpoint} --region ${cloud.region}`
    const { code, out, error } = await runHere(
      `skip Thing/a --consumer Desk ${flags} ${place}`.split(' '),
      ask,
    )
    return `${code} ${error}${out}`
  }

  await send([45, 44, ...Array.from({ length: 40 }, (_, index) => 40 - index)])
  expect(await history()).toEqual([
    '1 first',
    ...Array.from({ length: 39 }, (_, index) => `${index + 2} next`),
  ])

  expect(await skip('--to 44 --yes', 'Operator')).toMatch(/^1 .*consumer\.grantSkip/)
  expect(await skip('--to x')).toMatch(/^2 .*Expected an aggregateVersion/)
  for (const to of [3, 41]) expect(await skip(`--to ${to} --yes`)).toMatch(/^1 .*Nothing is missing/)
  expect(await skip('--to 44 --dry-run')).toMatch(/^0 .*up to version 40.*Would skip versions 41 to 43/s)
  expect(await skip('--to 44', 'Skipper', async () => 'n')).toMatch(/^1 .*Nothing was done/s)
  const meanwhile = () => send([41]).then(() => 'y')
  expect(await skip('--to 44', 'Skipper', meanwhile)).toMatch(/^1 .*has moved meanwhile/s)
  expect(await skip('--to 44 --yes')).toMatch(/^0 .*Skipped versions 42 to 43/s)
  await cloud.clock.advance('12s')
  await send([42])
  expect((await history()).slice(40)).toEqual(['41 next', '44 next', '45 next', '42 old'])
})
