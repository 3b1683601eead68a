import { paginateScan, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import type { LocalCloud } from 'serverless-outbox/local'
import type { OutboxCloudSetup } from './outbox-cloud.js'

export type Row = Readonly<Record<string, unknown>>

/** Every item of the table, consistently. */
export async function readRows({
  documents,
  tableName,
}: Pick<OutboxCloudSetup, 'documents' | 'tableName'>): Promise<Row[]> {
  const rows: Row[] = []
  for await (const page of paginateScan(
    { client: documents },
    { TableName: tableName, ConsistentRead: true },
  ))
    rows.push(...(page.Items ?? []))
  return rows
}

export interface EditedKey {
  readonly aggregateId: string
  readonly eventId: string
}

/** As a person in the console: sets attributes of a row, and removes those that are given as undefined. */
export async function editRow(
  { documents, tableName }: Pick<OutboxCloudSetup, 'documents' | 'tableName'>,
  { aggregateId, eventId }: EditedKey,
  attributes: Readonly<Record<string, unknown>>,
): Promise<void> {
  const entries = Object.entries(attributes)
  const place = (part: (typeof entries)[number]): string => `${entries.indexOf(part)}`
  const set = entries.filter(([, value]) => value !== undefined)
  const removed = entries.filter(([, value]) => value === undefined)
  const clauses = [
    ...(set.length === 0 ? [] : [`SET ${set.map((part) => `#${place(part)} = :${place(part)}`).join(', ')}`]),
    ...(removed.length === 0 ? [] : [`REMOVE ${removed.map((part) => `#${place(part)}`).join(', ')}`]),
  ]
  await documents.send(
    new UpdateCommand({
      TableName: tableName,
      Key: { pk: `OUTBOX#Thing#${aggregateId}`, sk: eventId },
      UpdateExpression: clauses.join(' '),
      ExpressionAttributeNames: Object.fromEntries(entries.map((part) => [`#${place(part)}`, part[0]])),
      ...(set.length === 0
        ? {}
        : { ExpressionAttributeValues: Object.fromEntries(set.map((part) => [`:${place(part)}`, part[1]])) }),
    }),
  )
}

/**
 * Looks again after each call that a function made, until the condition holds: the table has no bell of its own, but
 * nothing in it changes without a call.
 */
export async function untilSettled(
  cloud: LocalCloud,
  condition: () => Promise<boolean>,
  timeoutMs = 30_000,
): Promise<void> {
  let bell: () => void = () => undefined
  const stop = cloud.listen({ onCall: ({ caller }) => caller.kind === 'function' && bell() })
  const deadline = Date.now() + timeoutMs
  try {
    while (true) {
      const rung = new Promise<void>((resolve) => {
        bell = resolve
      })
      if (await condition()) return
      const remaining = deadline - Date.now()
      let timer: NodeJS.Timeout | undefined
      const expired = new Promise<'expired'>((resolve) => {
        timer = setTimeout(() => resolve('expired'), remaining)
      })
      const result = await Promise.race([rung, expired])
      clearTimeout(timer)
      if (result === 'expired' && !(await condition()))
        throw new Error(`The condition did not come true within ${timeoutMs} ms`)
    }
  } finally {
    stop()
  }
}
