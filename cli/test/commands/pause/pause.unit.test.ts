import { GetFunctionConcurrencyCommand } from '@aws-sdk/client-lambda'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, onTestFinished } from 'vitest'
import { FakeClock, START } from '../../../../test/support/fake-clock.js'
import { UNATTENDED } from '../../../commands/operation.js'
import { type Part, type Plan, pauseOrResume } from '../../../commands/pause/pause.js'
import { PAUSE_PRINTER } from '../../../commands/pause/report.js'
import type { Goal, SwitchState } from '../../../commands/pause/switches.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../../commands/shared/aws/find-outbox.js'
import { createDeployment, type Scope } from '../../../commands/shared/deployment/deployment.js'

/**
 * Applies a plan whose parts go through these states, one for each read. The last one stays.
 *
 * @returns the outcome, and each request for a change with the state that was last read
 */
async function apply(
  goal: Goal,
  scripts: { readonly relay: SwitchState[]; readonly sweeper: SwitchState[] },
  { refusals = 0, interruptAfter = Number.POSITIVE_INFINITY } = {},
) {
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  mockClient(clients.lambda).on(GetFunctionConcurrencyCommand).resolves({})
  const turns: string[] = []
  const parts = (['relay', 'sweeper'] as const).map((name): Part => {
    let state = scripts[name][0] ?? goal
    const read = async () => (state = scripts[name].shift() ?? state)
    const turn = async () => turns.push(`${name} ${state}`) > refusals
    return { name, kind: 'mapping', id: name, functionName: name, state, isChanged: false, read, turn }
  })
  const operation = pauseOrResume(goal, createDeployment(clients, {} as OutboxResources), {}, new FakeClock())
  const { error, parts: after } = await operation.apply(
    { goal, outbox: 'outbox', consumer: null, parts, otherReaders: [] },
    { ...UNATTENDED, isInterrupted: () => turns.length >= interruptAfter },
  )
  return { error, turns, states: after.map(({ state }) => state) }
}

it('waits for a change that is under way, asks once, and is not fooled by a stale read', async () => {
  const relay: SwitchState[] = ['changing', 'paused', 'paused', 'changing', 'running']
  expect(await apply('running', { relay, sweeper: ['paused', 'running'] })).toEqual({
    error: null,
    turns: ['relay paused', 'sweeper paused'],
    states: ['running', 'running'],
  })
})

it('asks again if AWS was busy with another change', async () => {
  const relay: SwitchState[] = ['paused', 'paused', 'running']
  expect(await apply('running', { relay, sweeper: [] }, { refusals: 1 })).toMatchObject({
    error: null,
    turns: ['relay paused', 'relay paused'],
  })
})

it('fails, and leaves the sweeper off, if the relay never starts', async () => {
  expect(await apply('running', { relay: ['paused', 'changing'], sweeper: ['paused'] })).toEqual({
    error: "the relay's mapping is still changing after 5 min",
    turns: ['relay paused'],
    states: ['changing', 'paused'],
  })
})

it('changes nothing more after an interruption', async () => {
  const scripts = { relay: ['paused', 'running'], sweeper: ['paused'] } satisfies Parameters<typeof apply>[1]
  expect(await apply('running', scripts, { interruptAfter: 1 })).toEqual({
    error: 'the command was interrupted',
    turns: ['relay paused'],
    states: ['running', 'paused'],
  })
})

it('pauses without a deleted mapping, and starts the sweeper without calling that a resume', async () => {
  expect(await apply('paused', { relay: ['absent'], sweeper: ['running', 'paused'] })).toMatchObject({
    error: null,
  })
  expect(await apply('running', { relay: ['absent'], sweeper: ['paused', 'running'] })).toMatchObject({
    error: expect.stringContaining("the relay's mapping no longer exists"),
    states: ['absent', 'running'],
  })
})

it('does not call it a pause if the mapping vanishes meanwhile, because a deployment may have replaced it', async () => {
  expect(await apply('paused', { relay: ['running', 'absent'], sweeper: [] })).toMatchObject({
    error: expect.stringContaining('replaced'),
  })
})

describe('a consumer with a rate limit', () => {
  async function pause(initial: SwitchState, interruptAfter = Number.POSITIVE_INFINITY) {
    const clock = new FakeClock()
    let state = initial
    const read = async () => state
    const turn = async () => {
      state = 'paused'
      return true
    }
    const part: Part = {
      name: 'consumer',
      kind: 'mapping',
      id: 'id',
      functionName: 'mailer',
      state,
      isChanged: false,
      read,
      turn,
    }
    const plan: Plan = {
      goal: 'paused',
      outbox: 'outbox',
      consumer: 'Mail',
      parts: [part],
      otherReaders: [],
      turnWaitSeconds: 15,
    }
    const outcome = await pauseOrResume('paused', {} as Scope, {}, clock).apply(plan, {
      ...UNATTENDED,
      isInterrupted: () => clock.now() - START >= interruptAfter,
    })
    return { plan, waited: clock.now() - START, ...outcome }
  }

  // An earlier run may have been interrupted during that wait.
  it.each(['running', 'paused'] as const)('is paused after its last turn if it was %s', async (state) => {
    const { plan, ...outcome } = await pause(state)
    expect(outcome).toMatchObject({ error: null, waited: 15_000 })
    expect(PAUSE_PRINTER.intro?.(plan)).toEqual([expect.stringMatching(/rate limit.*waits 15 s/)])
  })

  it('is not called paused if that wait is interrupted', async () => {
    expect(await pause('running', 3_000)).toMatchObject({
      error: 'the command was interrupted',
      waited: 3_000,
    })
  })
})

/** The stack's mapping is `own`. */
function setUpMappings(...ids: string[]) {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(clients.close)
  const schedule = { ResourceType: 'AWS::Scheduler::Schedule', PhysicalResourceId: 'sweep' }
  mockClient(clients.cloudFormation).callsFake(() => ({ StackResourceSummaries: [schedule] }))
  mockClient(clients.cloudWatch).resolves({})
  const Target = { Arn: 'arn:aws:lambda:us-east-1:1:function:sweeper' }
  mockClient(clients.scheduler).resolves({ Schedules: [{ Name: 'sweep', Target }] })
  mockClient(clients.lambda).callsFake(({ UUID }) => {
    if (UUID === undefined) return { EventSourceMappings: ids.map((id) => ({ UUID: id })) }
    if (!ids.includes(UUID)) throw Object.assign(new Error(), { name: 'ResourceNotFoundException' })
    return { UUID, State: 'Disabled' }
  })
  const names = { relayMappingId: 'own', relayFunctionName: 'relay', sweeperFunctionName: 'sweeper' }
  const outbox = { ...names, stack: 'Shop', environment: {} } as OutboxResources
  return (goal: Goal) =>
    pauseOrResume(goal, createDeployment(clients, outbox), {}, new FakeClock()).select(UNATTENDED)
}

it("does not choose between two mappings to resume if the stack's is gone", async () => {
  await expect(setUpMappings('one', 'two')('running')).rejects.toThrow('one, two')
})

it("pauses every mapping of the relay, but resumes only the stack's and names the other", async () => {
  const planOf = setUpMappings('stale', 'own')
  expect((await planOf('paused')).parts.map(({ id }) => id)).toEqual(['sweep', 'own', 'stale'])
  const resume = await planOf('running')
  expect(resume.parts.map(({ id }) => id)).toEqual(['own', 'sweep'])
  expect(PAUSE_PRINTER.intro?.(resume)).toEqual([expect.stringContaining('stale')])
})
