import { DeleteRuleCommand, EventBridgeClient, RemoveTargetsCommand } from '@aws-sdk/client-eventbridge'
import { DeleteQueueCommand, SendMessageCommand, SetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import { Stack } from 'aws-cdk-lib'
import { Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { Effect, PolicyStatement } from 'aws-cdk-lib/aws-iam'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { describe, expect, it } from 'vitest'
import { setUpCliCloud } from '../../../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../../../test/support/cli/run-cli.js'
import { readRows, untilSettled } from '../../../../../test/support/cloud/rows.js'
import type { Finding } from '../../../../commands/doctor/check.js'
import { useShortPolls } from '../../erase/short-polls.js'
import { addFunction, defineRepeatable, signIn } from '../../set-up.js'

useShortPolls()

/** In the outbox's stack, in another stack, another outbox's with a second rule, and two whose rules were deleted. */
const CONSUMERS = ['Near', 'Far', 'Shared', 'Cut', 'FarCut']

const setup = await setUpCliCloud({ monitoring: false }, (shop, outbox) => {
  const { eventBus } = outbox
  const [other, roles] = [new Stack(shop.node.root, 'Other'), new Stack(shop.node.root, 'Roles')]
  const bank = new TransactionalOutbox(other, 'Outbox', { source: 'bank', eventBus, monitoring: false })
  const add = (owner: TransactionalOutbox, name: string, stack: Stack) =>
    owner.addConsumer(defineRepeatable(name), {
      handler: addFunction(stack, `${name}Handler`),
      ...(stack !== Stack.of(owner) && { scope: stack }),
    })
  const shared = add(bank, 'Shared', other)
  new Rule(other, 'FromShop', {
    eventBus,
    eventPattern: { source: ['shop'] },
    targets: [new SqsQueue(shared.queue)],
  })
  const mailing = new Stack(shop.node.root, 'Mailing')
  const consumers = [
    add(outbox, 'Near', shop),
    add(outbox, 'Far', other),
    shared,
    add(outbox, 'Cut', shop),
    add(outbox, 'FarCut', mailing),
    add(bank, 'Foreign', other),
    add(bank, 'ForeignCut', mailing),
  ]
  // A stack with two outboxes. One has two consumers with the same name.
  const cards = new TransactionalOutbox(new Stack(shop.node.root, 'Twins'), 'Cards', {
    source: 'cards',
    monitoring: false,
  })
  const twins = Stack.of(cards)
  add(new TransactionalOutbox(twins, 'Loans', { source: 'loans', monitoring: false }), 'OfLoans', twins)
  for (const stack of [twins, new Stack(shop.node.root, 'MoreTwins')])
    cards.addConsumer(defineRepeatable('Twin'), {
      handler: addFunction(stack, 'TwinHandler'),
      scope: stack,
    })
  const pay = new Stack(shop.node.root, 'Pay')
  const payments = new TransactionalOutbox(pay, 'Outbox', { source: 'pay', monitoring: false })
  add(payments, 'OfPay', shop)
  // It has the name of one of the shop's consumers, which is in another stack.
  add(payments, 'Far', shop)
  const grant = (id: string, method: 'grantOperate' | 'grantReplay' | 'grantPause' | 'grantErase') => {
    const role = addFunction(roles, id)
    outbox[method === 'grantErase' ? method : 'grantOperate'](role)
    for (const consumer of consumers) consumer[method](role)
    return role
  }
  grant('Operator', 'grantOperate')
  grant('Replayer', 'grantReplay')
  grant('Pauser', 'grantPause')
  grant('Eraser', 'grantErase')
  const limited = addFunction(roles, 'Limited')
  for (const granting of [outbox, ...consumers.filter((consumer) => Stack.of(consumer) !== mailing)]) {
    granting.grantOperate(limited)
    granting.grantErase(limited)
  }
  const guesser = grant('Guesser', 'grantErase')
  for (const granting of [outbox, ...consumers]) granting.grantOperate(guesser)
  guesser.addToRolePolicy(
    new PolicyStatement({
      effect: Effect.DENY,
      actions: ['cloudformation:DescribeStackEvents'],
      resources: ['arn:aws:cloudformation:*:*:stack/Mailing/*'],
    }),
  )
  grant('Blind', 'grantReplay').addToRolePolicy(
    new PolicyStatement({ effect: Effect.DENY, actions: ['events:List*', 'lambda:List*'], resources: ['*'] }),
  )
})
const { cloud, queues } = setup
const events = new EventBridgeClient(cloud.clientConfig)
for (const path of ['Shop/Outbox/Cut', 'Mailing/FarCut', 'Mailing/ForeignCut']) {
  const [EventBusName, Name] = cloud.physicalId(`${path}/Rule`).split('|')
  await events.send(new RemoveTargetsCommand({ EventBusName, Rule: Name, Ids: ['Target0'] }))
  await events.send(new DeleteRuleCommand({ EventBusName, Name }))
}
events.destroy()
const event = await setup.write('1')
await untilSettled(cloud, async () =>
  (await readRows(setup)).every(({ obStatus }) => obStatus === 'PUBLISHED'),
)
const AGGREGATE = `${event.aggregateType}/1`

async function run(role: string, words: string, stack: string = 'Shop') {
  await signIn(cloud, role === 'admin' ? undefined : `Roles/${role}`)
  const where = `--stack ${stack} --json --endpoint-url ${cloud.endpoint} --region ${cloud.region}`
  const { code, out, error } = await runCli(`${words} ${where}`.split(' '))
  return { code, error, json: JSON.parse(out || '{}') }
}

const namesOf = (list: { name: string }[]): string[] => list.map(({ name }) => name).sort()

describe.each(CONSUMERS.filter((name) => name !== 'FarCut'))('the consumer %s', (name) => {
  it.each([
    ['Replayer', `replay --aggregate ${AGGREGATE} --dry-run --to`],
    ['Operator', 'list --status dead --consumer'],
    ['Operator', 'recover --dry-run'],
    ['Pauser', 'pause --dry-run --consumer'],
  ])('is found by the %s with `%s`', async (role, words) => {
    const { code, error } = await run(role, `${words} ${name}`)
    expect(code, error).toBe(0)
  })
})

it("asks for the stack of a consumer without a rule, unless that stack's events show its outbox", async () => {
  expect((await run('Operator', 'list --status dead --consumer FarCut')).code).toBe(0)
  const replay = `replay --aggregate ${AGGREGATE} --dry-run --to FarCut`
  expect((await run('Replayer', replay)).code).toBe(0)
  expect((await run('Guesser', replay)).error).toContain('use --consumer-stack Mailing')
  expect((await run('Guesser', `${replay} --event ${event.eventId} --consumer-stack Mailing`)).code).toBe(0)
})

it('replays to a consumer in another stack, and can read that record again', async () => {
  expect(
    await run('Replayer', `replay --aggregate ${AGGREGATE} --event ${event.eventId} --to Far --yes`),
  ).toMatchObject({
    code: 0,
    json: { to: 'Far', sent: 1 },
  })
  expect((await run('Replayer', 'replay --history')).json.replays).toMatchObject([{ to: 'Far' }])
})

it('resumes a replay to a consumer that was found through the bus', async () => {
  // This role finds the consumer, but may not send to it.
  const stopped = await run(
    'Pauser',
    `replay --aggregate ${AGGREGATE} --event ${event.eventId} --to Far --yes`,
  )
  expect(stopped).toMatchObject({ code: 1, json: { sent: 0 } })
  expect(await run('Replayer', `replay --resume ${stopped.json.id} --yes`)).toMatchObject({
    code: 0,
    json: { to: 'Far', sent: 1 },
  })
})

it('replays a named event with a role that may not read the bus', async () => {
  for (const to of ['Near', 'Cut', 'Far --consumer-stack Other'])
    expect(
      (await run('Blind', `replay --aggregate ${AGGREGATE} --event ${event.eventId} --dry-run --to ${to}`))
        .code,
    ).toBe(0)
})

it("does not take another outbox's consumer, or one outside the named stack", async () => {
  for (const to of ['Foreign', 'ForeignCut', 'Shared --consumer-stack Shop']) {
    expect(
      (await run('Replayer', `replay --aggregate ${AGGREGATE} --event ${event.eventId} --dry-run --to ${to}`))
        .code,
    ).toBe(1)
    expect((await run('Pauser', `pause --dry-run --consumer ${to}`)).code).toBe(1)
  }
  expect(namesOf((await run('admin', 'status', 'Other')).json.consumers)).toEqual([
    'Foreign',
    'ForeignCut',
    'Shared',
  ])
})

it("does not drop for another outbox's consumer in this stack, or replay to it, unless its stack is named", async () => {
  const MessageBody = JSON.stringify(eventBridgeEvent(event, { source: 'pay' }))
  await queues.send(
    new SendMessageCommand({ QueueUrl: cloud.physicalId('Shop/OfPay/DeadLetterQueue'), MessageBody }),
  )
  expect(await run('admin', 'drop --consumer OfPay --all --yes')).toMatchObject({
    code: 1,
    error: expect.stringContaining('--consumer-stack'),
  })
  expect((await run('admin', 'drop --consumer OfPay --consumer-stack Shop --all --yes')).code).toBe(0)
  const replay = `replay --aggregate ${AGGREGATE} --dry-run --to OfPay`
  expect(await run('admin', replay)).toMatchObject({
    code: 1,
    error: expect.stringMatching(/the publisher's stack as --stack.*use --consumer-stack Shop/),
  })
  expect((await run('admin', `${replay} --consumer-stack Shop`)).code).toBe(0)
})

it("replays to the outbox's consumer, and not to another outbox's with that name in this stack", async () => {
  const replay = `replay --aggregate ${AGGREGATE} --event ${event.eventId} --to Far --yes`
  expect((await run('admin', replay)).json).toMatchObject({ to: 'Far', sent: 1 })
  expect((await run('admin', `${replay} --consumer-stack Shop`)).json).toMatchObject({ to: 'Shop/Far' })
})

it('does not guess between two consumers with one name, or between the outboxes of a stack', async () => {
  const ofCards = (words: string) => run('admin', `${words} --outbox Cards`, 'Twins')
  for (const [name, code] of [
    ['Twin', 1],
    ['OfLoans', 1],
    ['Twin --consumer-stack Twins', 0],
  ])
    for (const words of ['pause --dry-run --consumer', `replay --aggregate ${AGGREGATE} --dry-run --to`])
      expect((await ofCards(`${words} ${name}`)).code, `${words} ${name}`).toBe(code)
  expect(namesOf((await ofCards('status')).json.consumers)).toEqual(['Twin', 'Twin'])
})

it('lists them all in `status` and `history`', async () => {
  expect(namesOf((await run('Operator', 'status')).json.consumers)).toEqual(CONSUMERS.toSorted())
  const { consumers } = (await run('Operator', `history ${AGGREGATE}`)).json.events[0]
  expect(namesOf(consumers)).toEqual(CONSUMERS.toSorted())
  expect(consumers).not.toContainEqual(expect.objectContaining({ state: 'notMeant' }))
})

it('finds the dead letters of those without a rule of their own, in `doctor` and `erase`', async () => {
  const MessageBody = JSON.stringify(eventBridgeEvent(event, { source: 'shop' }))
  for (const path of ['Other/Outbox/Shared', 'Shop/Outbox/Cut', 'Mailing/FarCut'])
    await queues.send(
      new SendMessageCommand({ QueueUrl: cloud.physicalId(`${path}/DeadLetterQueue`), MessageBody }),
    )
  const { findings } = (await run('Operator', 'doctor')).json
  for (const name of ['Shared', 'Cut', 'FarCut'])
    expect(findings).toContainEqual(
      expect.objectContaining({ check: 'consumers', isWarning: true, what: expect.stringContaining(name) }),
    )
  const { places } = (await run('Eraser', `erase ${AGGREGATE} --dry-run`)).json
  expect(places.filter(({ place }: { place: string }) => place.startsWith('consumer'))).toMatchObject([
    { place: 'consumer Far', events: 0 },
    { place: 'consumer Near', events: 0 },
    { place: 'consumer Shared', events: 1 },
    { place: 'consumer Cut', events: 1 },
    { place: 'consumer FarCut', events: 1 },
  ])
})

it('reports a stack of the app that the role may not read once, and fails', async () => {
  const report = {
    place: 'consumers without a rule in stack Mailing',
    why: expect.stringContaining('consumer.grant'),
  }
  expect(await run('Limited', 'status')).toMatchObject({ code: 1, json: { notSearched: [report] } })
  expect(await run('Limited', 'erase Nobody/9 --dry-run')).toMatchObject({
    code: 1,
    json: {
      places: expect.arrayContaining([expect.objectContaining({ place: report.place, gaps: [report.why] })]),
    },
  })
  expect((await run('Limited', `history ${AGGREGATE}`)).json).toMatchObject({
    complete: true,
    hints: expect.arrayContaining([expect.stringContaining(report.place)]),
  })
  const findings: Finding[] = (await run('Limited', 'doctor')).json.findings
  expect(findings.filter(({ what }) => what.includes('Mailing'))).toMatchObject([{ result: 'unknown' }])
})

it("does not erase from a consumer that may be another outbox's, and says that it has not reached it", async () => {
  const MessageBody = JSON.stringify(eventBridgeEvent({ ...event, aggregateId: '2' }, { source: 'bank' }))
  await queues.send(
    new SendMessageCommand({ QueueUrl: cloud.physicalId('Mailing/ForeignCut/DeadLetterQueue'), MessageBody }),
  )
  const { code, json } = await run('Guesser', `erase ${event.aggregateType}/2 --dry-run`)
  expect(code).toBe(1)
  expect(JSON.stringify(json.places)).not.toContain('consumer ForeignCut')
  expect(JSON.stringify(json.places)).toContain('ForeignCut has lost its rule')

  const findings: Finding[] = (await run('Guesser', 'doctor')).json.findings
  expect(findings.filter(({ what }) => what.includes('ForeignCut'))).toMatchObject([{ result: 'unknown' }])
  expect((await run('Guesser', `history ${event.aggregateType}/2`)).json).toMatchObject({
    events: [],
    complete: true,
  })
})

it('lets `doctor` report each part of a consumer that is gone as a problem', async () => {
  const deleteQueue = (path: string) =>
    queues.send(new DeleteQueueCommand({ QueueUrl: cloud.physicalId(path) }))
  const expectProblems = async (...texts: RegExp[]) => {
    const findings: Finding[] = (await run('Operator', 'doctor')).json.findings
    const problems = findings.filter(({ check, result }) => check === 'consumers' && result === 'problem')
    expect(problems.map(({ what }) => what)).toEqual(texts.map((text) => expect.stringMatching(text)))
  }
  const QueueUrl = cloud.physicalId('Shop/Outbox/Near/Queue')
  await queues.send(new SetQueueAttributesCommand({ QueueUrl, Attributes: { RedrivePolicy: '' } }))
  await deleteQueue('Other/Far/UndeliveredQueue')
  await expectProblems(/^Far.*Undelivered.* was deleted/, /^Near.*restore the redrive policy/)

  await deleteQueue('Shop/Outbox/Near/Queue')
  await deleteQueue('Other/Far/DeadLetterQueue')
  await expectProblems(/dead-letter queue of Far was deleted/, /The queue of Near was deleted/)
})
