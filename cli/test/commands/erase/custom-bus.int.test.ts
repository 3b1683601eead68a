import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { expect, it } from 'vitest'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runInShop } from '../../../../test/support/cli/run-cli.js'
import { readRows, untilSettled } from '../../../../test/support/cloud/rows.js'
import { addFunction, defineRepeatable, otherEvent, signIn } from '../set-up.js'
import { useShortPolls } from './short-polls.js'

useShortPolls()

const setup = await setUpCliCloud(
  { customEventBus: true, archive: true, keys: { partitionKey: 'id' } },
  (stack, outbox) => {
    const eraser = addFunction(stack, 'Eraser')
    outbox.grantErase(eraser)
    outbox
      .addConsumer(defineRepeatable('Mail', otherEvent), { handler: addFunction(stack, 'Handler') })
      .grantErase(eraser)
  },
)
const { cloud, queues, write } = setup

it('erases with only `grantErase` on a v2 bus and a table without a sort key', async () => {
  await signIn(cloud, 'Shop/Eraser')
  const erase = (aggregate: string) => runInShop(cloud, ['erase', aggregate, '--yes'])
  await write('a')
  // Its key begins like those of `a`.
  const other = await write('a#b')
  await untilSettled(cloud, async () =>
    (await readRows(setup)).every(({ obStatus }) => obStatus === 'PUBLISHED'),
  )

  const { code, out } = await erase('Thing/a')
  expect(out).toMatch(/^custom event bus +events +within 3 days$/m)
  // It cannot know whether the archive was always on.
  expect(out.match(/^not reached.*/gm)).toEqual([
    expect.stringContaining('before the archive was switched on'),
  ])
  expect(code).toBe(1)

  // `outbox recover` may need the other row.
  const QueueUrl = cloud.physicalId('Shop/Outbox/Mail/UndeliveredQueue')
  await queues.send(new SendMessageCommand({ QueueUrl, MessageBody: '{}' }))
  expect(await erase('Thing/a#b')).toMatchObject({
    code: 1,
    error: expect.stringMatching(/consumer-undelivered.*use --undelivered/s),
  })
  expect(await readRows(setup)).toMatchObject([{ id: `OUTBOX#Thing#a#b#${other.eventId}` }])
})
