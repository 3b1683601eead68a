import { GetCommand, PutCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { UNATTENDED } from '../../../commands/operation.js'
import { replay } from '../../../commands/replay/replay.js'
import type { ReplayRecord } from '../../../replay/replay-plan.js'
import { dead, group, setUpDeadLetters } from '../shared/consumers/set-up.js'

function setUp(count: number) {
  const letters = setUpDeadLetters(group(count).map((id) => dead(id)))
  const saved: ReplayRecord[] = []
  letters.table.on(PutCommand).callsFake(({ Item }) => saved.push(Item.outboxReplay))
  letters.table.on(UpdateCommand).callsFake((input) => saved.push(input.ExpressionAttributeValues[':record']))
  letters.table.on(GetCommand).callsFake(() => ({ Item: { outboxReplay: saved.at(-1) } }))
  return { ...letters, saved }
}

it('writes one record before it sends, and keeps its time current', async () => {
  const { redrive, saved, hooks, clock } = setUp(25)
  const ages: number[] = []
  hooks.onSend = () => ages.push(clock.now() - Date.parse(saved.at(-1)?.updatedAt ?? ''))
  await redrive([], { rate: 1 })
  expect(Math.max(...ages)).toBeLessThan(5_000)
  expect(saved.length).toBeLessThan(10)
  expect(new Set(saved.map(({ id }) => id)).size).toBe(1)
  expect(saved.at(-1)).toMatchObject({
    by: 'arn:me',
    state: 'done',
    updatedAt: new Date(clock.now()).toISOString(),
    plan: { consumer: { name: 'Mail', queueUrl: 'live' } },
    progress: { sent: 25, failed: 0 },
  })
})

it('records a failure, and `replay --resume` refuses that record', async () => {
  const { redrive, saved, hooks, source, outbox, clock } = setUp(2)
  hooks.onSend = (id) => id === 'a2' && Promise.reject(new Error('throttled'))
  await redrive()
  expect(saved.at(-1)).toMatchObject({
    state: 'failed',
    progress: { sent: 1, failed: 1 },
    failedEvents: [{ eventId: 'a2' }],
  })
  const resumed = replay({ clients: source.clients, outbox, clock, options: { resume: saved[0]?.id } })
  await expect(resumed.select(UNATTENDED)).rejects.toThrow(/is not a replay.*--consumer Mail/)
})

it('writes no record for a dry run, or if nothing matches', async () => {
  const { redrive, saved } = setUp(1)
  await redrive([], { dryRun: true })
  await redrive(['b1'])
  expect(saved).toEqual([])
})

it.each([
  ['AccessDeniedException', PutCommand],
  ['ResourceNotFoundException', PutCommand],
  ['ThrottlingException', UpdateCommand],
])('still redrives after %s, with one warning', async (name, command) => {
  const { redrive, table, sent, notes } = setUp(12)
  table.on(command as typeof PutCommand).rejects({ name })
  expect(await redrive([], { rate: 1 })).toMatchObject({ code: 0 })
  expect(sent).toEqual(group(12))
  expect(notes.filter((line) => line.includes('record of this redrive'))).toHaveLength(1)
})
