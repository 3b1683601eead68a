import { SendMessageBatchCommand } from '@aws-sdk/client-sqs'
import { GetCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it, onTestFinished, vi } from 'vitest'
import { eventBridgeEvent } from '../../../lib/testing/index.js'
import { chunk } from '../../../lib/util/collections.js'
import { runCli } from '../../support/cli/run-cli.js'
import { setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { followCloudClock } from '../../support/time/follow-cloud.js'
import { HISTORY_CONSUMERS } from '../history-consumers.js'
import { happened, historyFunction } from '../set-up-cloud.js'

it('an ordered consumer drains a reversed backlog in one go, and `outbox skip` moves it over a gap, and back after a restart', async () => {
  const {
    cloud,
    queues,
    documents,
    outbox: writer,
  } = await setUpOutboxCloud(
    () => ({ monitoring: false }),
    {},
    {},
    (stack, outbox) => {
      const handler = historyFunction(stack, 'Handler', 'Holding')
      const consumer = outbox.addConsumer(HISTORY_CONSUMERS.Holding, {
        handler,
        id: 'Orders',
        consumerName: 'Orders',
      })
      consumer.inboxTable?.grant(handler, 'dynamodb:UpdateItem')
      for (const id of ['Skipper', 'Operator']) {
        const role = historyFunction(stack, id, 'Standard')
        outbox.grantOperate(role)
        consumer.grantOperate(role)
        if (id === 'Skipper') consumer.grantSkip(role)
      }
    },
  )
  followCloudClock(cloud)
  onTestFinished(() => void vi.unstubAllEnvs())
  // They are created now, because a passed version that is newer than all others would stop the aggregate.
  const events = Array.from({ length: 46 }, (_, version) => happened('a', version))
  async function send(versions: readonly number[]): Promise<void> {
    for (const part of chunk(versions, 10)) {
      const Entries = part.map((version) => ({
        Id: `${version}`,
        MessageBody: JSON.stringify(eventBridgeEvent(events[version])),
      }))
      await queues.send(
        new SendMessageBatchCommand({ QueueUrl: cloud.physicalId('Shop/Outbox/Orders/Queue'), Entries }),
      )
    }
    await cloud.clock.advance('12s')
  }
  async function read(pk: string) {
    const TableName = cloud.physicalId('Shop/Outbox/Orders/Inbox')
    return (await documents.send(new GetCommand({ TableName, Key: { pk } }))).Item
  }
  const history = async (): Promise<string[]> => (await read('HISTORY#a'))?.['history']
  const firstEventId = async () => (await read('INBOX-ORDER#Orders#Thing#a'))?.['obFirstEventId']
  async function run(command: string, role = 'Skipper', ask?: () => Promise<string>) {
    const { credentials } = await cloud.clientConfigAs(`Shop/${role}`)
    vi.stubEnv('AWS_ACCESS_KEY_ID', credentials.accessKeyId)
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', credentials.secretAccessKey)
    const place = `--stack Shop --endpoint-url ${cloud.endpoint} --region ${cloud.region}`
    const { code, out, error } = await runCli(`${command} ${place}`.split(' '), ask)
    return `${code} ${error}${out}`
  }
  const skip = (flags: string, role?: string, ask?: () => Promise<string>) =>
    run(`skip Thing/a --consumer Orders ${flags}`, role, ask)
  async function publish(...versions: readonly number[]): Promise<void> {
    for (const aggregateVersion of versions) {
      vi.setSystemTime(cloud.clock.now())
      const event = happened('a', aggregateVersion)
      vi.useRealTimers()
      await writer.transact((tx) => tx.publish(event))
      await cloud.quiet()
      await cloud.clock.advance('2s')
    }
  }

  await send([45, 44, ...Array.from({ length: 40 }, (_, index) => 40 - index)])
  expect(await history()).toEqual([
    '1 first',
    ...Array.from({ length: 39 }, (_, index) => `${index + 2} next`),
  ])

  expect(await skip('--to 44 --yes', 'Operator')).toMatch(/^1 .*consumer\.grantSkip/s)
  expect(await skip('--to x')).toMatch(/^2 .*Expected an aggregateVersion/)
  for (const to of [3, 41]) expect(await skip(`--to ${to} --yes`)).toMatch(/^1 .*Nothing is missing/s)
  expect(await skip('--to 45 --yes')).toMatch(/^1 .*Version 44 is held.*Use --to 44/s)
  expect(await run('skip Thing/A --consumer Orders --to 44 --yes')).toMatch(/^1 .*never seen/s)
  expect(await skip('--to 44 --dry-run')).toMatch(/^0 .*up to version 40.*Would skip versions 41 to 43/s)
  expect(await skip('--to 44', 'Skipper', async () => 'n')).toMatch(/^1 .*Nothing was done/s)
  const meanwhile = () => send([41]).then(() => 'y')
  expect(await skip('--to 44', 'Skipper', meanwhile)).toMatch(/^1 .*has moved meanwhile/s)
  expect(await skip('--to 44 --yes')).toMatch(/^0 .*Skipped versions 42 to 43/s)
  await cloud.clock.advance('12s')
  await send([42])
  expect((await history()).slice(40)).toEqual(['41 next', '44 next', '45 next', '42 old'])
  expect(await firstEventId()).toBe(events[1].eventId)

  expect(await run('history Thing/a', 'Operator')).toMatch(
    /up to version 45 may be missing.*but it exists.*as far as version 45/s,
  )

  await publish(46, 1, 2)
  expect(cloud.logLines('Shop/Handler').filter((line) => /outbox skip .* --back/.test(line))).toHaveLength(2)
  // A move forward must not end the stop.
  expect(await skip('--to 48 --force --yes')).toMatch(/^0 .*has stopped there.*Skipped version 47/s)
  await publish(3)
  expect((await history()).slice(44)).toEqual(['46 next'])
  const dead = await run('history Thing/a', 'Operator')
  expect(dead.match(/Orders +dead +VersionsStartedAgain/g)).toHaveLength(3)

  expect(await skip('--to 2 --back --yes')).toMatch(/^1 .*Continue with --to 1\./s)
  expect(await skip('--to 1 --back --yes')).toMatch(/^0 .*Moved back/s)
  expect(await firstEventId()).toBeUndefined()
  expect(await run('redrive --consumer Orders --all --yes')).toMatch(/^0 /)
  await cloud.clock.advance('12s')
  await publish(5)
  const printed = await run('history Thing/a', 'Operator')
  expect(printed.match(/(?<= {2}version )\d+/g)).toEqual(['46', '1', '2', '3', '5'])
  expect(printed).toMatch(/The versions start again here.\n.* version 1 /)
  expect(printed).toMatch(/Orders +waiting +The event is held, and waits for version 4\.\n/)
  expect(printed).toMatch(
    /on to version 44 at .*Skipper.*\n.*on to version 48 .*\n.*back to version 1 .*\nOrders has got as far as version 3\.\n$/,
  )
  await publish(4)
  expect((await history()).slice(44)).toEqual([46, 1, 2, 3, 4, 5].map((version) => `${version} next`))
})
