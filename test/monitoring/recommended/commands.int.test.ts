import {
  DeleteRuleCommand,
  EventBridgeClient,
  ListTargetsByRuleCommand,
  RemoveTargetsCommand,
} from '@aws-sdk/client-eventbridge'
import { expect, it, onTestFinished } from 'vitest'
import { setUpShop } from './set-up.js'

it('deployed stacks switch between the sets, and an alarm that is on stays on', async () => {
  const { cloud, run, publish, alarms, paging, switchTo } = await setUpShop({ consumer: 'standalone' })
  expect((await run('doctor --stack Shop')).out).toMatch(/ ok, 0 problems, 0 unknown\n$/)
  await publish('dies')
  await cloud.clock.advance('3m')
  const firingSince = async () => (await alarms()).get('consumer-dead-letters')?.StateTransitionedTimestamp
  const since = await firingSince()

  for (const [set, count] of [
    ['all', 27],
    [undefined, 15],
  ] as const) {
    await publish(`before-${set}`)
    await switchTo(set)
    await cloud.clock.advance('2m')
    expect((await alarms()).size).toBe(count)
    expect(await paging()).toEqual(['consumer-dead-letters', 'consumer-new-dead-letters'])
    expect(await firingSince()).toEqual(since)
    expect((await run('doctor --stack Shop')).out).toMatch(
      /Mail has 1 dead letter.* ok, 1 problem, 0 unknown/s,
    )
    expect(JSON.parse((await run('status --stack Shop --json')).out)).toMatchObject({
      pending: 0,
      consumers: [{ name: 'Mail', waiting: 0, dead: 1 }],
    })
  }
})

it("the commands in a standalone consumer's alarms work as written, and its publisher finds it without its rule", async () => {
  const { cloud, run, publish, alarms, paging } = await setUpShop({ consumer: 'standalone' })
  const follow = async (alarm: string): Promise<string> => {
    expect(await paging()).toContain(alarm)
    const description = (await alarms()).get(alarm)?.AlarmDescription ?? ''
    let output = ''
    for (const [, command = ''] of description.matchAll(/`npx outbox ([^`]+)`/g))
      output += (await run(command)).out
    return output
  }
  const allow = cloud.faults.inject({
    service: 'sqs',
    caller: 'events.amazonaws.com',
    resource: 'Mailing/Mail/Queue',
    kind: 'error',
    code: 'AccessDenied',
  })
  const { eventId } = await publish('dies')
  await cloud.clock.advance('3m')
  allow()
  expect(await follow('consumer-undelivered')).toMatch(
    /is firing.*`npx outbox recover Mail --stack Mailing .*1 event sent/s,
  )
  await cloud.clock.advance('3m')
  expect(await follow('consumer-dead-letters')).toContain(eventId)

  const events = new EventBridgeClient(cloud.clientConfig)
  onTestFinished(() => events.destroy())
  const [EventBusName, Rule] = cloud.physicalId('Mailing/Mail/Rule').split('|')
  const { Targets = [] } = await events.send(new ListTargetsByRuleCommand({ EventBusName, Rule }))
  await events.send(
    new RemoveTargetsCommand({ EventBusName, Rule, Ids: Targets.flatMap(({ Id }) => Id ?? []) }),
  )
  await events.send(new DeleteRuleCommand({ EventBusName, Name: Rule }))
  expect((await run('doctor --stack Shop')).out).toMatch(new RegExp(`problem .*${Rule}`))
})

it('doctor still names the cause once the late events have been sent', async () => {
  const { cloud, run, publish, paging } = await setUpShop({})
  const repair = cloud.faults.inject({ service: 'events', operation: 'PutEvents', kind: 'unavailable' })
  await publish('late')
  await cloud.clock.advance('9m')
  expect(await paging()).toContain('oldest-pending-age')
  repair()
  await cloud.clock.advance('16m')
  expect((await run('doctor --stack Shop')).out).toMatch(
    /^ok +pending events +0, .*calls to EventBridge or DynamoDB failed/m,
  )
})
