import { expect, it, vi } from 'vitest'
import { toNoteItem } from '../../../../lib/consumer/notes/note.js'
import { readFailures, withFailure } from '../../../commands/history/failing-events.js'

const note = {
  messageId: 'm',
  eventId: 'e',
  reason: 'ProviderDown',
  tries: 3,
  failingSince: 1_000,
  nextTryAt: 9_000,
  handles: ['secret'],
}
const ignored = { name: 'Mail', state: 'notHandled', isIgnored: true, note: 'No record.' }
const FAILING = 'The event has been failing since 1970-01-01T00:00:01.000Z. Try 3 failed with ProviderDown.'

it('says since when an event is failing, why, and when it is tried next', () => {
  expect(withFailure(ignored, note, { record: { kind: 'absent' }, now: 8_999 })).toEqual({
    name: 'Mail',
    state: 'retrying',
    note: `${FAILING} The next try is at 1970-01-01T00:00:09.000Z.`,
    failure: {
      reason: 'ProviderDown',
      tries: 3,
      failingSince: '1970-01-01T00:00:01.000Z',
      nextTryAt: '1970-01-01T00:00:09.000Z',
    },
  })
})

it('promises no try that is overdue, and warns of a call that may have worked', () => {
  expect(withFailure(ignored, note, { record: { kind: 'absent', endedTries: {} }, now: 9_000 }).note).toBe(
    `${FAILING} The next try was due at 1970-01-01T00:00:09.000Z, unless the message has left the queue. The effect may have happened.`,
  )
})

it.each(['started', 'unread'])("keeps the state if the inbox's record is %s", (kind) => {
  expect(
    withFailure({ name: 'Mail', state: 'unknown', note: 'Evidence.' }, note, { record: { kind }, now: 0 }),
  ).toEqual({
    name: 'Mail',
    state: 'unknown',
    note: 'Evidence. Try 3 failed with ProviderDown.',
  })
})

it.each([
  ['unrecorded', 1, 'notes', true],
  ['held', 1, 'notes', true],
  ['handled', 1, 'notes', false],
  ['dead', 1, 'notes', false],
  ['dropped', 1, 'notes', false],
  ['unrecorded', 0, 'notes', false],
  ['unrecorded', 1, undefined, false],
])(
  'for a %s event, %i queued and the table %s, reads a note: %s',
  async (kind, queued, noteTableName, isRead) => {
    const queueUrl = 'http://127.0.0.1/1/mail'
    const send = vi.fn(async () => ({ Responses: { notes: [toNoteItem(queueUrl, note)] } }))
    const consumer = { notes: { queueUrl, noteTableName }, queued }

    const failures = await readFailures({ documents: { send } }, consumer, [{ eventId: 'e' }], [{ kind }], 0)

    expect(failures.get('e')).toEqual(isRead ? note : undefined)
    expect(send).toHaveBeenCalledTimes(isRead ? 1 : 0)
  },
)
