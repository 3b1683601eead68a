import { compileFunction } from 'node:vm'
import { App, Stack } from 'aws-cdk-lib'
import { AlarmRule, CfnAlarm, CfnCompositeAlarm, CompositeAlarm } from 'aws-cdk-lib/aws-cloudwatch'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { codeBlocks } from '../support/docs/pages.js'

/** https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/API_PutCompositeAlarm.html */
const MAX_RULE = 10_240

it("the groups of docs/older-releases.md watch every alarm of 11 consumers, within CloudWatch's limit", () => {
  const stack = new Stack(new App(), 'OrdersProd')
  const outbox = new TransactionalOutbox(stack, 'Outbox')
  const consumers = Array.from({ length: 11 }, (_, n) =>
    outbox.addConsumer(`Shipping${n}`, {
      allEvents: true,
      retry: true,
      handler: handlerFunction(stack, `Fn${n}`),
    }),
  )
  const block = codeBlocks('docs/older-releases.md').find(({ code }) => code.includes('CompositeAlarm'))
  const names = { stack, monitoring: outbox.monitoring, consumers, AlarmRule, CompositeAlarm }
  compileFunction(block?.code ?? '', Object.keys(names))(...Object.values(names))

  const alarms = stack.node
    .findAll()
    .filter((each) => each instanceof CfnAlarm || each instanceof CfnCompositeAlarm)
  const arns = new Map(
    alarms.map(({ logicalId, alarmName }) => [
      stack.resolve(logicalId),
      `arn:aws:cloudwatch:eu-west-1:111122223333:alarm:${stack.resolve(alarmName)}`,
    ]),
  )
  const deployed = (part: string | { 'Fn::GetAtt': string[] }) =>
    typeof part === 'string' ? part : arns.get(part['Fn::GetAtt'][0])
  const rules: string[] = alarms
    .filter((alarm) => alarm instanceof CfnCompositeAlarm)
    .map(({ alarmRule }) => stack.resolve(alarmRule)['Fn::Join'][1].map(deployed).join(''))
  const together = rules.join('')
  expect(together.length).toBeGreaterThan(MAX_RULE)
  expect(rules.filter((rule) => rule.length > MAX_RULE)).toEqual([])
  expect([...arns.values()].filter((arn) => !together.includes(`"${arn}"`))).toEqual([
    expect.stringContaining('AnyAlarm'),
  ])
})
