import { Outbox } from 'serverless-outbox'
import { folderPageRequested, mailingPageRequested, noteCheckRequested } from './definitions.js'
import { type Issue, TableName } from './table.js'

const outbox = Outbox.fromEnvironment()

export async function startMailing(
  listId: string,
  issueId: string,
  subject: string,
  text: string,
): Promise<void> {
  const Key = { pk: `LIST#${listId}`, sk: `ISSUE#${issueId}` }
  await outbox.transact(
    async (tx) => {
      const issue = await tx.get<Issue>({ TableName, Key })
      if (issue?.stopped) throw new Error('This issue was stopped: use a new ID')
      if (issue?.subject === subject && issue.text === text) return // a repeated request
      if (issue) throw new Error('This issue was started with another subject or text: use a new ID')
      tx.put({ TableName, Item: { subject, text, ...Key } })
      tx.publish(mailingPageRequested.create({ aggregateId: listId, data: { issueId } }))
    },
    { attempts: 3 },
  )
}

export async function stopMailing(listId: string, issueId: string): Promise<void> {
  const Key = { pk: `LIST#${listId}`, sk: `ISSUE#${issueId}` }
  await outbox.transact(
    async (tx) => {
      const issue = await tx.get<Issue>({ TableName, Key })
      if (!issue) throw new Error('This list has no such issue: check both IDs')
      tx.put({ TableName, Item: { ...issue, stopped: true } })
    },
    { attempts: 3 },
  )
}

export async function setKeepDays(folderId: string, keepDays: number): Promise<void> {
  // A null or an empty form field would count as 0 days, and delete every note.
  if (!Number.isInteger(keepDays) || keepDays < 1) throw new Error('keepDays must be a positive integer')
  await outbox.transact((tx) => {
    tx.update({
      TableName,
      Key: { pk: `FOLDER#${folderId}`, sk: 'SETTINGS' },
      UpdateExpression: 'SET keepDays = :keepDays',
      ExpressionAttributeValues: { ':keepDays': keepDays },
    })
    tx.publish(folderPageRequested.create({ aggregateId: folderId, data: {} }))
  })
}

export async function createNote(folderId: string, noteId: string, text: string): Promise<void> {
  const key = { pk: `FOLDER#${folderId}`, sk: `NOTE#${noteId}` }
  await outbox.transact((tx) => {
    const Item = { text, createdAt: Date.now(), ...key }
    tx.put({ TableName, Item, ConditionExpression: 'attribute_not_exists(pk)' })
    tx.publish(noteCheckRequested.create({ aggregateId: key.sk, data: { key } }))
  })
}
