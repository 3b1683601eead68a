import { expect, it } from 'vitest'
import { checkConnection } from '../../lib/destination/connection-check.js'
import { silentTelemetry } from '../../lib/telemetry/sink.js'

// test/operations/connections.int.test.ts has the faults that the local cloud can make.
const RULE = 'arn:aws:events:eu-west-1:111111111111:rule'
const CONNECTED = { State: 'ENABLED', Targets: [{ Arn: 'arn:aws:sqs:eu-west-1:111111111111:mail' }] }

/** Both buses give the same answer to every call. */
async function check(answer: object, arns: { ruleArn?: string; subscriberArn?: string }) {
  const seen = { count: 0, lines: [] as string[], inputs: [] as object[] }
  const send = async ({ input }: { input: object }): Promise<object> => {
    seen.inputs.push(input)
    if (answer instanceof Error) throw answer
    return answer
  }
  const log = (line: string): void => void seen.lines.push(line)
  const count = (_: string, value: number): void => {
    seen.count += value
  }
  const telemetry = { ...silentTelemetry, count, warn: log, error: log }
  await checkConnection({ classicBus: { send }, customBus: { send }, queueName: 'mail', telemetry, ...arns })
  return seen
}

it.each([
  ['Mail', 'default'],
  ['shop/Mail', 'shop'],
  ['aws.partner/example.com/1/Mail', 'aws.partner/example.com/1'],
])('finds the rule %s on the bus %s', async (path, EventBusName) => {
  expect(await check(CONNECTED, { ruleArn: `${RULE}/${path}` })).toEqual({
    count: 0,
    lines: [],
    inputs: [
      { EventBusName, Name: 'Mail' },
      { EventBusName, Rule: 'Mail' },
    ],
  })
})

it('reports a rule that has only other targets', async () => {
  const answer = { ...CONNECTED, Targets: [{ Arn: 'arn:aws:sqs:eu-west-1:111111111111:old-mail' }] }
  expect(await check(answer, { ruleArn: `${RULE}/Mail` })).toMatchObject({ count: 1 })
})

it('counts a run once, even if both the rule and the subscriber are broken', async () => {
  const seen = await check(
    { State: 'DISABLED', Revoked: true },
    { ruleArn: `${RULE}/Mail`, subscriberArn: 's' },
  )
  expect(seen).toMatchObject({
    count: 1,
    lines: ["The consumer's rule is disabled", "The consumer's subscriber was revoked"],
  })
})

it('only warns if it cannot read the rule', async () => {
  const denied = Object.assign(new Error('no'), { name: 'AccessDeniedException' })
  expect(await check(denied, { ruleArn: `${RULE}/Mail` })).toMatchObject({
    count: 0,
    lines: ["Could not check the consumer's rule"],
  })
})

it("names the bus's key if that is what it lacks", async () => {
  const denied = new Error('User: keeper is not authorized to perform: kms:Decrypt')
  expect((await check(denied, { ruleArn: `${RULE}/Mail` })).lines).toEqual([
    expect.stringContaining('kms:Decrypt'),
  ])
})
