import { BatchGetCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { dropLetters, droppedPrinter } from '../../../commands/drop/drop-letters.js'
import { UNATTENDED } from '../../../commands/operation.js'
import { createDeployment } from '../../../commands/shared/deployment/deployment.js'
import { setUpDeadLetters, versioned } from '../shared/consumers/set-up.js'

const inbox = { tableName: 'inbox', keys: { partitionKey: 'pk' }, ttlAttribute: 'ttl', ttlSeconds: 60 }
const skip = (to: number) => `outbox skip Order/a --consumer Mail --to ${to}`

/** Drops some of the kept letters a3, a4 and a7, and of a second copy of a7. */
async function drop(ids: string[], handled: number | Error, hasHold = true) {
  const kept = [...['a3', 'a4', 'a7'].map((id) => versioned(id)), { ...versioned('a7'), MessageId: 'copy' }]
  const { source, outbox, table } = setUpDeadLetters([], kept, { isFifo: false, inbox, hasHold })
  table.on(BatchGetCommand).callsFake(async ({ RequestItems }) => {
    if (handled instanceof Error) throw handled
    const [key] = RequestItems.inbox.Keys
    return { Responses: { inbox: [{ ...key, obVersion: handled, obIndex: 0, obCount: 1 }] } }
  })
  const operation = dropLetters(source, createDeployment(source.clients, outbox), ids, {})
  const chosen = await operation.select(UNATTENDED)
  return droppedPrinter({}).result(await operation.apply(chosen, UNATTENDED), chosen)
}

it('gives the command that lets an aggregate go on, and still succeeds', async () => {
  expect(await drop(['a3'], 2)).toMatchObject({
    hints: [
      `Order/a now waits for a dropped event. Run \`${skip(4)}\``,
      expect.stringContaining('add --force'),
    ],
    isFailed: false,
  })
})

it.each([
  ['events that follow each other', ['a3', 'a4'], 2, [{ when: 'now', command: skip(5) }]],
  [
    'two gaps',
    ['a3', 'a7'],
    2,
    [
      { when: 'now', command: skip(4) },
      { when: 'later', command: skip(8) },
    ],
  ],
  ['an event that the consumer is past', ['a3'], 3, []],
  ['one of two copies', ['copy'], 6, []],
  ['a position that cannot be read', ['a3'], new Error('denied'), [{ when: 'maybe', command: skip(4) }]],
])('names the skips for %s', async (_, ids, handled, skips) => {
  expect((await drop(ids, handled)).json).toMatchObject({ skips })
})

it('names none for a consumer that does not wait', async () => {
  expect(await drop(['a3'], 2, false)).toMatchObject({ json: { dropped: 1, skips: [] }, hints: [] })
})
