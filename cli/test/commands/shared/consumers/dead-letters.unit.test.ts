import type { Message } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import { letterReport } from '../../../../commands/show/report.js'
import { readLetter } from '../../../../commands/show/show-letter.js'
import { dead, setUpDeadLetters } from './set-up.js'

describe('DeadLetters.survey', () => {
  it('says that it missed messages which someone else is reading', async () => {
    const { source, hidden, queued } = setUpDeadLetters([dead('a1'), dead('b1')], [], { isFifo: false })
    hidden.add(queued[0] as Message)
    expect((await source.survey()).gaps).toEqual([
      'did not see about 1 message of the queue: someone else is reading them',
    ])
  })

  it("reads a flat event's metadata, and the attributes of a message without any", async () => {
    const metadata = { eventId: 'flat', aggregateVersion: 7, eventIndex: 1, eventCount: 2 }
    const flat = { ...dead('a1'), Body: JSON.stringify({ _outbox: { metadata } }) }
    const foreign = {
      ...dead('a2'),
      MessageAttributes: { eventId: { DataType: 'String', StringValue: 'ours' } },
    }
    const { letters } = await setUpDeadLetters([flat, foreign]).source.survey()
    expect(letters.map(({ shown }) => shown)).toMatchObject([
      { eventId: 'flat', aggregateVersion: 7, eventIndex: 1 },
      { eventId: 'ours', aggregateVersion: null },
    ])
  })

  it('ignores the old reason on a message that SQS moved', async () => {
    const moved = dead('b1')
    const Attributes = { ...moved.Attributes, DeadLetterQueueSourceArn: 'arn:queue' }
    const { letters } = await setUpDeadLetters([dead('a1'), { ...moved, Attributes }]).source.survey()
    expect(letters.map(({ shown }) => shown.reason)).toEqual(['Timeout', null])
  })
})

it.each(['a1', 'a2'])(
  'show --consumer prints the body of %s from the bucket or the queue, and does not remove it',
  async (id) => {
    const { source, stillDead, hidden } = setUpDeadLetters([dead('a2')], [dead('a1')])
    expect(letterReport(await readLetter(source, id, {})).lines.at(-1)).toBe(dead(id).Body)
    expect({ dead: stillDead(), hidden: hidden.size }).toEqual({ dead: ['a1', 'a2'], hidden: 0 })
    await expect(readLetter(source, 'a3', {})).rejects.toThrow('a3 was not found')
  },
)
