import { Outbox } from 'serverless-outbox'
import { noteWritten } from './note-written.js'

const outbox = Outbox.fromEnvironment()

/** Saves the note and its event in one transaction. A repeated request succeeds, and writes nothing. */
export async function handler({ id, text }: { readonly id: string; readonly text: string }): Promise<void> {
  await outbox.transact(
    (tx) => {
      tx.put({
        Item: { pk: `NOTE#${id}`, sk: 'NOTE', text },
        ConditionExpression: 'attribute_not_exists(pk)',
      })
      tx.publish(noteWritten.create({ aggregateId: id, aggregateVersion: 1, data: { text } }))
    },
    { idempotency: { key: ['write-note', id], input: text } },
  )
}
