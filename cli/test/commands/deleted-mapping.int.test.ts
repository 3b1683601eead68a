// Someone deletes a mapping, and later creates another by hand. The grants still name the first. The tests run in order.

import { Lambda } from '@aws-sdk/client-lambda'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { afterAll, beforeEach, expect, it } from 'vitest'
import { setUpCliCloud } from '../../../test/support/cli/cli-cloud.js'
import { runInShop } from '../../../test/support/cli/run-cli.js'
import type { Finding } from '../../commands/doctor/check.js'
import { addFunction, defineRepeatable, signIn } from './set-up.js'
import { waitInCloudTime } from './skip-waits.js'

const { cloud, write } = await setUpCliCloud({ monitoring: false }, (stack, outbox) => {
  const mail = outbox.addConsumer(defineRepeatable('Mail'), { handler: addFunction(stack, 'Handler') })
  mail.handler.addEventSource(new SqsEventSource(new Queue(stack, 'Returns')))
  const operator = addFunction(stack, 'Operator')
  for (const owner of [outbox, mail]) {
    owner.grantOperate(operator)
    owner.grantPause(operator)
  }
})
const lambda = new Lambda(cloud.clientConfig)
beforeEach(() => waitInCloudTime(cloud))
afterAll(() => {
  lambda.destroy()
})
beforeEach(() => signIn(cloud, 'Shop/Operator'))

const relay = await lambda.getEventSourceMapping({ UUID: cloud.physicalId('Shop/Outbox/RelayMapping') })
const RUNBOOK = expect.stringContaining('docs/operations.md#replace-a-deleted-mapping')

async function run(command: string, code = 0) {
  const ran = await runInShop(cloud, [...command.split(' '), '--json'])
  expect(ran.code, ran.out + ran.error).toBe(code)
  return JSON.parse(ran.out)
}

async function mappingFindings(): Promise<Finding[]> {
  const findings: Finding[] = (await run('doctor', 1)).findings
  return findings.filter(({ check, result }) => check.includes('mapping') && result !== 'ok')
}

it("the sweeper delivers within minutes once the relay's mapping is gone", async () => {
  await lambda.deleteEventSourceMapping({ UUID: relay.UUID })
  await cloud.clock.advance('1m')
  const asSweeper = new Lambda(await cloud.clientConfigAs('Shop/Outbox/Sweeper'))
  const read = asSweeper.getEventSourceMapping({ UUID: relay.UUID }).finally(() => asSweeper.destroy())
  await expect(read).rejects.toMatchObject({ name: 'AccessDeniedException' })
  await write('a')
  await cloud.clock.advance('4m')
  await signIn(cloud)
  expect(await run('status')).toMatchObject({ pending: 0 })
})

it('the commands say that it is gone, and not that a permission is missing', async () => {
  expect(await run('status')).toMatchObject({ relayMapping: 'absent' })
  expect(await mappingFindings()).toMatchObject([
    { check: 'relay mapping', result: 'problem', mend: RUNBOOK },
  ])
  expect(await run('pause --yes')).toMatchObject({ parts: [{ state: 'paused' }, { state: 'absent' }] })
  expect(await run('resume --yes', 1)).toMatchObject({ error: RUNBOOK })
})

it('they find a mapping that was created by hand, and `pause` fails if it may not stop it', async () => {
  const { UUID = '' } = await lambda.createEventSourceMapping({ ...relay, FunctionName: relay.FunctionArn })
  await cloud.clock.advance('1m')
  expect(await run('status')).toMatchObject({ relayMapping: 'Enabled', queues: { relayFailure: 0 } })
  expect(await mappingFindings()).toMatchObject([{ what: expect.stringContaining(UUID), mend: RUNBOOK }])
  expect(await run('pause --yes', 1)).toMatchObject({
    error: RUNBOOK,
    parts: [{ name: 'sweeper' }, { id: UUID, state: 'running' }],
  })
})

it('an administrator can pause and resume that mapping', async () => {
  await signIn(cloud)
  await run('pause --yes')
  await write('b')
  await cloud.clock.advance('1m')
  expect(await run('status')).toMatchObject({ pending: 1, relayMapping: 'Disabled' })
  await run('resume --yes')
  await cloud.clock.advance('10s')
  expect(await run('status')).toMatchObject({ pending: 0, relayMapping: 'Enabled' })
})

it("a role that may not list mappings cannot pause without the stack's mapping", async () => {
  const call = { service: 'lambda', operation: 'ListEventSourceMappings' }
  const allow = cloud.faults.inject({ ...call, kind: 'error', code: 'AccessDeniedException', status: 403 })
  await signIn(cloud)
  const { code } = await runInShop(cloud, ['pause', '--yes'])
  allow()
  expect(code).toBe(1)
})

it("a consumer's mapping is reported when it is gone, and found when it was created by hand", async () => {
  const old = await lambda.getEventSourceMapping({ UUID: cloud.physicalId('Shop/Outbox/Mail/Mapping') })
  await lambda.deleteEventSourceMapping({ UUID: old.UUID })
  await cloud.clock.advance('10s')
  const findings: Finding[] = (await run('doctor', 1)).findings
  expect(findings.filter(({ check }) => check === 'consumers')).toMatchObject([
    { result: 'problem', mend: RUNBOOK },
  ])

  // The function's other queue must not be taken for the consumer's.
  await signIn(cloud)
  const guess = await runInShop(cloud, 'pause --consumer Mail --consumer-stack Shop --yes'.split(' '))
  expect(guess).toMatchObject({ code: 1, error: expect.stringContaining('--to-queue') })

  await signIn(cloud, 'Shop/Operator')
  const { UUID: id } = await lambda.createEventSourceMapping({ ...old, FunctionName: old.FunctionArn })
  await cloud.clock.advance('10s')
  const pause = 'pause --consumer Mail --yes'
  const inStack = `${pause} --consumer-stack Shop --to-queue ${cloud.physicalId('Shop/Outbox/Mail/Queue')}`
  for (const command of [pause, inStack])
    expect(await run(command, 1)).toMatchObject({ error: RUNBOOK, parts: [{ id, state: 'running' }] })
  await signIn(cloud)
  expect(await run(inStack)).toMatchObject({ parts: [{ id, state: 'paused' }] })
})
