import { paginateScan, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import type { LocalCloud } from 'serverless-outbox/local'
import type { OutboxCloudSetup } from './outbox-cloud.js'

export type Row = Readonly<Record<string, unknown>>

/** Reads every item of the table, with consistent reads. */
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

/** Edits the row of a `Thing` event by hand. An attribute whose value is undefined is removed. */
export async function editRow(
  { documents, tableName }: Pick<OutboxCloudSetup, 'documents' | 'tableName'>,
  { aggregateId, eventId }: EditedKey,
  attributes: Readonly<Record<string, unknown>>,
): Promise<void> {
  const entries = Object.entries(attributes)
  const indexOf = (part: (typeof entries)[number]): string => `${entries.indexOf(part)}`
  const set = entries.filter(([, value]) => value !== undefined)
  const removed = entries.filter(([, value]) => value === undefined)
  const clauses = [
    ...(set.length === 0
      ? []
      : [`SET ${set.map((part) => `#${indexOf(part)} = :${indexOf(part)}`).join(', ')}`]),
    ...(removed.length === 0 ? [] : [`REMOVE ${removed.map((part) => `#${indexOf(part)}`).join(', ')}`]),
  ]
  await documents.send(
    new UpdateCommand({
      TableName: tableName,
      Key: { pk: `OUTBOX#Thing#${aggregateId}`, sk: eventId },
      UpdateExpression: clauses.join(' '),
      ExpressionAttributeNames: Object.fromEntries(entries.map((part) => [`#${indexOf(part)}`, part[0]])),
      ...(set.length === 0
        ? {}
        : {
            ExpressionAttributeValues: Object.fromEntries(set.map((part) => [`:${indexOf(part)}`, part[1]])),
          }),
    }),
  )
}

/** Waits until the condition is true. It checks again after each call by a function, which could have changed a row. */
export async function untilSettled(
  cloud: LocalCloud,
  condition: () => Promise<boolean>,
  timeoutMs = 30_000,
): Promise<void> {
  let wake: () => void = () => undefined
  const stop = cloud.listen({ onCall: ({ caller }) => caller.kind === 'function' && wake() })
  const deadline = Date.now() + timeoutMs
  try {
    while (true) {
      const woken = new Promise<void>((resolve) => {
        wake = resolve
      })
      if (await condition()) return
      const remaining = deadline - Date.now()
      let timer: NodeJS.Timeout | undefined
      const expired = new Promise<'expired'>((resolve) => {
        timer = setTimeout(() => resolve('expired'), remaining)
      })
      const result = await Promise.race([woken, expired])
      clearTimeout(timer)
      if (result === 'expired' && !(await condition()))
        throw new Error(`The condition did not come true within ${timeoutMs} ms`)
    }
  } finally {
    stop()
  }
}
