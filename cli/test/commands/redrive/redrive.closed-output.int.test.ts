import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { GetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import { afterAll, expect, it } from 'vitest'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { readRows, untilSettled } from '../../../../test/support/cloud/rows.js'
import { registerRunningCloud } from '../../../commands/running-cloud.js'

const EVENTS = 10
/** A command only notices a closed output when it writes, and it writes its progress only to a terminal. */
const IMPORTS = ['--import', 'tsx', '--import', 'data:text/javascript,process.stderr.isTTY=true']

const setup = await setUpCliCloud()
const { cloud, folder, queues, deadLetterQueueUrl, writeBroken } = setup
afterAll(await registerRunningCloud(folder, cloud))

async function countOwnedBy(owner: string): Promise<number> {
  return (await readRows(setup)).filter(({ obShard }) => String(obShard).startsWith(`${owner}#`)).length
}

async function countNotices(): Promise<number> {
  const { Attributes = {} } = await queues.send(
    new GetQueueAttributesCommand({ QueueUrl: deadLetterQueueUrl, AttributeNames: ['All'] }),
  )
  return (
    Number(Attributes['ApproximateNumberOfMessages']) +
    Number(Attributes['ApproximateNumberOfMessagesNotVisible'])
  )
}

it('a redrive stops cleanly, as on Ctrl-C, when its output pipe is closed', async () => {
  for (let place = 0; place < EVENTS; place += 1) await writeBroken(`thing-${place}`)
  await untilSettled(cloud, async () => (await countOwnedBy('D')) === EVENTS)
  // With EventBridge down, the redriven rows stay with the sweeper.
  cloud.faults.inject({ service: 'events', kind: 'unavailable' })
  const child = spawn(
    process.execPath,
    [...IMPORTS, 'bin/outbox.ts', 'redrive', '--all', '--rate', '1', '--yes', '--local', folder],
    { env: { ...process.env, NODE_NO_WARNINGS: '1' }, stdio: ['ignore', 'pipe', 'pipe'] },
  )
  const ended = once(child, 'close')
  // Read the plan and its header. The next line comes five seconds into the run.
  let plan = ''
  for await (const chunk of child.stderr) {
    plan += String(chunk)
    // Leaving the loop closes the pipe.
    if (plan.split('\n').length > EVENTS + 1) break
  }
  child.stdout.destroy()
  expect(await ended).toEqual([1, null])
  const left = await countOwnedBy('D')
  expect(left).toBeGreaterThan(0)
  expect(left).toBeLessThan(EVENTS)
  expect(await countOwnedBy('R')).toBe(EVENTS - left)
  // The command finished its clean-up: it deleted exactly the notices of the redriven events.
  expect(await countNotices()).toBe(left)
})
