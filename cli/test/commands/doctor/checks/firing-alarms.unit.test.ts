import type { MetricAlarm } from '@aws-sdk/client-cloudwatch'
import { expect, it } from 'vitest'
import { firingAlarms } from '../../../../commands/doctor/checks/firing-alarms.js'
import type { DoctorContext } from '../../../../commands/doctor/context.js'
import { withCommandTarget } from '../../../../commands/printed-command.js'
import { Alarms } from '../../../../commands/shared/aws/alarms.js'

const alarm = (owner: string, anchor: string, command: string, more: MetricAlarm = {}): MetricAlarm => ({
  AlarmName: `${owner}-${anchor}`,
  AlarmDescription: `Trouble. Run \`npx outbox ${command}\`. Log: \`aws logs tail L\`. docs/operations.md#${anchor}`,
  StateValue: 'ALARM',
  ...more,
})

it("warns about each firing alarm of the outbox and its consumers, and about nobody else's", async () => {
  const unnamed = "doctor --stack <the outbox's stack>"
  const all = [
    alarm('Orders', 'dead-letters', 'list --stack Shop'),
    alarm('Standalone', 'consumer-stalled', unnamed, {
      StateValue: 'OK',
      Dimensions: [{ Name: 'QueueName', Value: 'mail' }],
    }),
    alarm('Standalone', 'consumer-crashing', unnamed),
    alarm('WithoutRule', 'consumer-stalled', 'doctor --stack Shop --outbox Orders'),
    alarm('Neighbour', 'consumer-stalled', 'doctor --stack Shop --outbox Loans'),
    alarm('Bank', 'dead-letters', 'list --stack Shop-Admin'),
    alarm('Foreign', 'consumer-stalled', unnamed),
    { AlarmName: 'Orders-of-the-user', StateValue: 'ALARM' as const },
  ]
  const context = {
    outbox: { name: 'Orders', stack: 'Shop', environment: {} },
    options: {},
    alarms: async () => new Alarms(all, []),
    consumers: async () => ({ routes: [{ queueArn: 'arn:aws:sqs:r:1:mail', undeliveredArns: [] }] }),
  }
  const about = (name: string, mend: RegExp) => ({
    result: 'ok',
    isWarning: true,
    what: expect.stringContaining(name),
    mend: expect.stringMatching(mend),
  })
  expect(await firingAlarms.run(context as unknown as DoctorContext)).toEqual([
    about('Orders-dead-letters', /^`npx outbox list.*#dead-letters$/),
    about('Standalone-consumer-crashing', /^`aws logs tail L`.*#consumer-crashing$/),
    about('WithoutRule-consumer-stalled', /#consumer-stalled$/),
  ])
})

it('repeats --profile in the command that reads the log', async () => {
  const context = {
    outbox: { name: 'Orders', stack: 'Shop', environment: {} },
    options: {},
    alarms: async () => new Alarms([alarm('Orders', 'relay-errors', 'doctor --stack Shop')], []),
    consumers: async () => ({}),
  }
  const answers = await withCommandTarget({ profile: 'live' }, () => firingAlarms.run(context as never))
  expect(answers).toMatchObject([{ mend: expect.stringContaining('`aws logs tail L --profile live`') }])
})

it("warns about the keeper of a consumer's stack, even if its alarm names another outbox", async () => {
  const all = ['Shop', 'Bank'].map((stack) =>
    alarm(`${stack}-DeadLetterKeeper-0A1B2C3D`, 'keeper-failing', `doctor --stack ${stack} --outbox Loans`),
  )
  const context = {
    outbox: { name: 'Shop-Orders-4E5F6A7B', stack: 'Shop', environment: {} },
    options: {},
    alarms: async () => new Alarms(all, []),
    consumers: async () => ({ routes: [] }),
  }
  expect(await firingAlarms.run(context as unknown as DoctorContext)).toMatchObject([
    { what: expect.stringContaining('Shop-DeadLetterKeeper') },
  ])
})

it.each([
  ['leaves it out', ''],
  ['has a placeholder for it', 'Log: `aws logs tail /aws/lambda/<Handler> --since 1h`. '],
])("looks up a consumer's log if the alarm's description %s", async (_, log) => {
  const stalled = alarm('Mail', 'consumer-stalled', '', {
    AlarmDescription: `Trouble. Run \`npx outbox doctor --stack Shop\`. ${log}docs/operations.md#consumer-stalled`,
    Dimensions: [{ Name: 'QueueName', Value: 'mail-dead' }],
  })
  const read = ['books', 'mail'].map((name) => ({
    consumer: { functionName: name, deadLetterQueueUrl: `https://sqs.example/1/${name}-dead` },
  }))
  const context = {
    outbox: { name: 'Orders', stack: 'Shop', environment: {} },
    options: {},
    clients: { lambda: { send: async () => ({}) } },
    alarms: async () => new Alarms([stalled], []),
    consumers: async () => ({ routes: [], read }),
  }
  expect(await firingAlarms.run(context as never)).toMatchObject([
    { mend: '`aws logs tail /aws/lambda/mail --since 1h`, then follow docs/operations.md#consumer-stalled' },
  ])
})

it.each([
  ['its description', 'L', 'L'],
  ['its function', '/aws/lambda/<Handler>', '/aws/lambda/mail'],
])("filters a consumer's log for the events, with the log group of %s", async (_, named, group) => {
  const filter = `--filter-pattern '{ $.outcome = "failed" }'`
  const failing = alarm('Mail', 'consumer-failing', '', {
    AlarmDescription: `Trouble. Run \`npx outbox doctor --stack Shop\`. Log: \`aws logs tail ${named} --since 1h\`. To see the events, add \`${filter}\`. docs/operations.md#consumer-failing`,
    Dimensions: [{ Name: 'QueueName', Value: 'mail-dead' }],
  })
  const consumer = { functionName: 'mail', deadLetterQueueUrl: 'https://sqs.example/1/mail-dead' }
  const context = {
    outbox: { name: 'Orders', stack: 'Shop', environment: {} },
    options: {},
    clients: { lambda: { send: async () => ({}) } },
    alarms: async () => new Alarms([failing], []),
    consumers: async () => ({ routes: [], read: [{ consumer }] }),
  }
  const tail = `aws logs tail ${group} --since 1h`
  expect(await firingAlarms.run(context as never)).toMatchObject([
    { mend: `\`${tail} ${filter}\`, then \`${tail}\`, then follow docs/operations.md#consumer-failing` },
  ])
})

it('says how to read each undelivered queue before it recovers them, also without an outbox', async () => {
  const undelivered = alarm('Mail', 'consumer-undelivered', 'recover Mail --stack=Mailing', {
    Metrics: ['classic', 'custom'].map((Value) => ({
      Id: Value,
      MetricStat: { Period: 300, Stat: 'Maximum', Metric: { Dimensions: [{ Name: 'QueueName', Value }] } },
    })),
  })
  const context = {
    options: { stack: 'Mailing' },
    alarms: async () => new Alarms([undelivered], []),
    consumers: async () => ({
      routes: [{ queueArn: 'arn:aws:sqs:r:1:mail', undeliveredArns: ['arn:aws:sqs:r:1:classic'] }],
      read: [{ consumer: { deadLetterQueueUrl: 'https://sqs.example/1/mail-dead' } }],
    }),
  }
  const [{ mend = '' } = {}] = [await firingAlarms.run(context as never)].flat()
  expect(mend.split(', then ').slice(0, 3)).toEqual([
    expect.stringContaining(
      '`aws sqs receive-message --queue-url https://sqs.example/1/classic --visibility-timeout 0 ',
    ),
    expect.stringContaining(
      '`aws sqs receive-message --queue-url https://sqs.example/1/custom --visibility-timeout 0 ',
    ),
    expect.stringContaining('`npx outbox recover Mail'),
  ])
})
