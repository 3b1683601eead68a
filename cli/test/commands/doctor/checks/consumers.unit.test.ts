import { GetMetricDataCommand } from '@aws-sdk/client-cloudwatch'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { FakeClock } from '../../../../../test/support/fake-clock.js'
import { backlogOf, findingsOf } from '../../../../commands/doctor/checks/consumers.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'

const mail = {
  name: 'Mail',
  queue: 'mail',
  mapping: 'Enabled',
  functionName: 'mailer',
  hasHold: false,
  waiting: 2,
  dead: 1,
  isDeadLowerBound: false,
  undelivered: 0,
  error: null,
}

function backlog(waiting: number, ages: number[] | Error, Id = 'retried', hasRateLimit?: true) {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(() => clients.close())
  mockClient(clients.lambda).resolves({ LoggingConfig: { LogGroup: 'MailLogs' } })
  mockClient(clients.cloudWatch)
    .on(GetMetricDataCommand)
    .callsFake(async () =>
      ages instanceof Error
        ? Promise.reject(ages)
        : { MetricDataResults: [{ Id, Values: ages, Timestamps: ages.map(() => new Date()) }] },
    )
  return backlogOf({ ...mail, waiting, hasRateLimit }, { clients, clock: new FakeClock() })
}

it('reports a long wait, but not as a problem', async () => {
  expect(await backlog(2, [60, 7_200])).toMatchObject([
    { result: 'unknown', what: expect.stringMatching(/2 messages waiting.*2 h 0 min/) },
  ])
})

it('reports crashed invocations, which the age metric does not show', async () => {
  expect(await backlog(2, [1, 2], 'crashes')).toMatchObject([
    { result: 'unknown', what: expect.stringContaining('3 invocations crashed') },
  ])
})

it.each([
  ['gap', 'an aggregate was stuck for 2 h 0 min'],
  ['throttles', 'Lambda throttled 7200 invocations'],
])('reports a cause of `consumer-stalled` that the age metric does not show: %s', async (id, sign) => {
  expect(await backlog(2, [7_200], id)).toMatchObject([
    {
      result: 'unknown',
      what: expect.stringContaining(sign),
      mend: expect.stringMatching(/^`aws logs tail MailLogs --since 1h.*#consumer-stalled$/),
    },
  ])
})

it.each([
  ['oldest', /one had waited for 2 h 0 min, and the consumer has a rate limit/, 'stalled'],
  ['noTurn', /its rate limit had no turn for an event 7200 times/, 'stalled'],
  ['retried', /one had been failing for 2 h 0 min/, 'failing'],
])('tells waiting for a rate limit from failing: %s', async (id, sign, section) => {
  expect(await backlog(2, [7_200], id, true)).toMatchObject([
    {
      result: 'unknown',
      what: expect.stringMatching(sign),
      mend: expect.stringMatching(`#consumer-${section}$`),
    },
  ])
})

it.each(['noTurn', 'retried'])('names a pause as a possible cause under a rate limit: %s', async (id) => {
  const [finding] = await backlog(2, [7_200], id, true)
  expect(`${finding?.what} ${finding?.mend}`).toMatch(/a handler (has paused|kept pausing) the/)
  expect(finding?.mend).toMatch(/^`aws logs tail MailLogs --since 1h.*"paused its rate limit"/)
})

it('names no pause for a consumer without a rate limit', async () => {
  expect(JSON.stringify(await backlog(2, [7_200]))).not.toContain('paus')
})

it('accepts a short wait, and ignores a long one that is over', async () => {
  expect(await backlog(2, [60])).toMatchObject([{ result: 'ok' }])
  expect(await backlog(0, [7_200])).toEqual([])
})

it('says when it cannot tell how long messages have waited', async () => {
  expect(await backlog(2, new Error('throttled'))).toMatchObject([
    { what: expect.stringContaining('Cannot tell') },
  ])
})

it('suggests `skip` only for a consumer with `hold`', () => {
  expect(findingsOf({ ...mail, hasHold: true }, true)[0]?.mend).toMatch(/GapNotFilled.*outbox skip/)
  expect(findingsOf(mail, true)[0]?.mend).not.toContain('skip')
})

it("names the consumer's stack in each command, if that is needed to find the consumer", () => {
  const findings = findingsOf({ ...mail, undelivered: 1, mapping: 'Disabled' }, true, undefined, {
    consumerStack: 'Team',
  })
  expect(findings.flatMap(({ mend }) => mend?.match(/`.*?`/g))).toEqual(
    Array(4).fill(expect.stringContaining('Mail --consumer-stack Team')),
  )
})

it("says that a new consumer's undelivered events need only `recover`", () => {
  expect(findingsOf({ ...mail, dead: 0, undelivered: 3 }, true)).toMatchObject([
    { result: 'problem', mend: expect.stringMatching(/^`outbox recover Mail`.*new consumer's first events/) },
  ])
})
