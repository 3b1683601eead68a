import { EventBridgeClient, PutEventsCommand, StartReplayCommand } from '@aws-sdk/client-eventbridge'
import { ReceiveMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { type Check, runCheck } from '../../../accept/check.js'
import { CheckRun } from '../../../accept/checks/context.js'
import { CHECKS } from '../../../accept/checks/index.js'

const ORIGINAL = { id: 'first' }

it.each([
  ['keeps the ID', 'same', [{ id: 'first', 'replay-name': 'again' }]],
  ['has a new ID, and follows a duplicate', 'differs', [ORIGINAL, { id: 'second', 'replay-name': 'again' }]],
  ['never comes', 'not run', [ORIGINAL]],
])('if the replayed event %s, bus-replay-id reports "%s"', async (_, verdict, later) => {
  let now = 0
  const advance = async (milliseconds: number): Promise<void> => {
    now += milliseconds
  }
  const queue: object[] = []
  const [sqs, events] = [mockClient(SQSClient), mockClient(EventBridgeClient)]
  events.on(PutEventsCommand).callsFake(() => queue.push(ORIGINAL))
  events.on(StartReplayCommand).callsFake(() => queue.push(...later))
  sqs
    .on(ReceiveMessageCommand)
    .callsFake(() => ({ Messages: queue.splice(0, 1).map((event) => ({ Body: JSON.stringify(event) })) }))
  const run = new CheckRun({
    settings: { region: 'us-east-1' },
    signal: new AbortController().signal,
    localClock: { now: () => now, advance },
  })
  onTestFinished(() => {
    run.close()
    sqs.restore()
    events.restore()
  })
  const check = CHECKS.find(({ id }) => id === 'bus-replay-id') as Check
  const context = { ...run.context({}), output: (name: string) => name }
  expect(await runCheck(check, context)).toMatchObject({ verdict })
})
