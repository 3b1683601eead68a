import { createConsumer, Outbox, type Transaction } from 'serverless-outbox'
import { expiry, folderPageRequested, noteCheckRequested, noteTimerFired } from './definitions.js'
import { type Key, readItem, readPage, TableName } from './table.js'

type Note = Key & { createdAt: number; timerId?: string }

export const handler = createConsumer(
  expiry,
  {
    FolderPageRequested: async ({ aggregateId, data }, tx) => {
      const { keys, next } = await readPage(`FOLDER#${aggregateId}`, 'NOTE#', data.after)
      for (const key of keys) tx.publish(noteCheckRequested.create({ aggregateId: key.sk, data: { key } }))
      if (next) tx.publish(folderPageRequested.create({ aggregateId, data: { after: next } }))
    },
    NoteCheckRequested: async ({ data }, tx) => {
      const note = await tx.get<Note>({ TableName, Key: data.key })
      if (note) await deleteOrSchedule(tx, note)
    },
    NoteTimerFired: async ({ eventId, data }, tx) => {
      const note = await tx.get<Note>({ TableName, Key: data.key })
      if (note?.timerId && note.timerId !== eventId) return // a newer timer has replaced this one
      if (note) await deleteOrSchedule(tx, note)
    },
  },
  { outbox: Outbox.fromEnvironment() },
)

async function deleteOrSchedule(tx: Transaction, note: Note): Promise<void> {
  const settings = await readItem<{ keepDays: number }>({ pk: note.pk, sk: 'SETTINGS' })
  if (!settings) return // the folder keeps its notes until someone calls setKeepDays

  const key = { pk: note.pk, sk: note.sk }
  const deleteAt = note.createdAt + settings.keepDays * 86_400_000
  if (deleteAt <= Date.now()) {
    tx.delete({ TableName, Key: key })
    return
  }
  const timer = noteTimerFired.create({ aggregateId: key.sk, availableAt: new Date(deleteAt), data: { key } })
  tx.put({ TableName, Item: { ...note, timerId: timer.eventId } })
  tx.publish(timer)
}
