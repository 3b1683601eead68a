import { expect, it } from 'vitest'
import { routeDescription } from '../../../../lib/deployed-names.js'
import { describeForgottenKeys, describeUnreachedConsumers } from '../../../commands/replay/forgotten-keys.js'

const HOUR = 3_600_000
const NOW = 1_000 * HOUR
const MAIL = { name: 'Mail', queueArn: 'arn:aws:sqs:us-east-1:1:mail' }
const inbox = { tableName: 'inbox', keys: { partitionKey: 'pk' } }
const denial = Object.assign(new Error('not authorized'), { name: 'AccessDeniedException' })
const failed = (hours: number) => ({
  obInboxStatus: 'INPROGRESS',
  obInProgressUntil: 0,
  obFirstTriedAt: NOW - hours * HOUR,
})
const crashed = (hours: number) => ({ obInboxStatus: 'INPROGRESS', obInProgressUntil: NOW - hours * HOUR })

interface Case {
  /** Of the last of 150 events. */
  readonly record?: object | Error
  readonly effects?: string
  readonly giveUpHours?: number
  readonly toBus?: true
  readonly fromEventBridge?: true
}

function setUp({ record, effects = 'outside', giveUpHours = 23, fromEventBridge }: Case) {
  const send = async ({ input }: { input: { RequestItems: { inbox: { Keys: { pk: string }[] } } } }) => {
    if (record instanceof Error) throw record
    const keys = input.RequestItems.inbox.Keys.filter(({ pk }) => pk.endsWith('#e149'))
    return { Responses: { inbox: keys.map((key) => ({ ...key, ...record })) } }
  }
  const deployment = {
    clients: { documents: { send } },
    outbox: { eventBusArn: 'arn:aws:events:us-east-1:1:event-bus/shop', environment: {} },
    rules: async () => [{ Description: routeDescription('Mail'), EventPattern: '{}' }],
    targets: async () => [{ Id: 'Target0', Arn: MAIL.queueArn }],
    consumer: async () => ({ name: 'Mail', inbox, effects, giveUpSeconds: giveUpHours * 3_600 }),
  }
  async function* read() {
    for (let at = 0; at < 150; at += 1) yield { kind: 'event', event: { eventId: `e${at}` } }
  }
  const replay = {
    plan: { filters: {} },
    found: { oldest: new Date(NOW - 48 * HOUR).toISOString() },
    sourceUntil: () => (fromEventBridge ? undefined : { read }),
  }
  return [deployment, replay] as const
}

const describeReplay = (given: Case) =>
  describeForgottenKeys(...setUp(given), given.toBus ? undefined : MAIL, NOW)

it.each<[string, Case, string]>([
  ['a try that failed over a day ago', { record: failed(25) }, 'first tried e149 over'],
  ['a try that crashed over a day ago', { record: crashed(25) }, 'first tried e149 over'],
  ['a try from before a short `giveUpAfter`', { record: failed(2), giveUpHours: 1 }, 'e149 over 1 h'],
  ['an old first try and a recent crash', { record: { ...failed(25), ...crashed(1) } }, 'e149'],
  ['an old try of a consumer on the bus', { record: failed(25), toBus: true }, 'e149'],
  ['an inbox that it may not read', { record: denial }, 'consumer.grantOperate'],
  ['events that only EventBridge knows', { toBus: true, fromEventBridge: true }, 'EventBridge'],
])('a replay needs --include-old for %s', async (_, given, text) => {
  expect(await describeReplay(given)).toContain(text)
})

it.each<[string, Case]>([
  ['old events that were never tried', {}],
  ['a try that failed today', { record: failed(23) }],
  ['a try that crashed today', { record: crashed(23) }],
  ['a try within a long `giveUpAfter`', { record: failed(25), giveUpHours: 47 }],
  [
    'a call that only made the provider ask for a pause',
    { record: { ...failed(25), obFirstTriedAt: undefined } },
  ],
  ['an effect that has finished since', { record: { ...failed(25), obInboxStatus: 'COMPLETED' } }],
  ['a consumer without outside effects', { effects: 'transaction', toBus: true, fromEventBridge: true }],
])('a replay needs no flag for %s', async (_, given) => {
  expect(await describeReplay(given)).toBeUndefined()
})

it('a replay to the bus names the consumers that --include-old does not reach', async () => {
  expect(await describeUnreachedConsumers(...setUp({ record: failed(25) }), NOW)).toEqual([
    expect.stringMatching(
      /^Mail first tried e149 .*RetryTooLate.*redrive --consumer Mail <event> --include-old/,
    ),
  ])
  expect(await describeUnreachedConsumers(...setUp({ record: failed(22) }), NOW)).toEqual([])
})
