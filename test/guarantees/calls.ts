import type { ApiCall, BusEvent, LocalCloud, RecordedCall } from 'serverless-outbox/local'

/** Returns the events that the bus accepted from the outbox, without heartbeats. */
export function published(cloud: Pick<LocalCloud, 'events'>): readonly BusEvent[] {
  return cloud.events().filter(({ envelope }) => envelope['source'] === 'guarantees')
}

interface SentEntry {
  readonly Source: string
  readonly DetailType: string
  readonly Detail: string
}

/** Returns the outbox's events in a PutEvents call, without heartbeats. Any other call has none. */
export function entriesOf({ operation, input }: Pick<ApiCall, 'operation' | 'input'>): readonly SentEntry[] {
  if (operation !== 'PutEvents') return []
  return (input['Entries'] as readonly SentEntry[]).filter(({ Source }) => Source === 'guarantees')
}

/** Whether the call sends at least one of the outbox's events. */
export function sendsEvents(call: Pick<ApiCall, 'operation' | 'input'>): boolean {
  return entriesOf(call).length > 0
}

/** Whether the call marks rows as published. */
export function isMark(call: Pick<ApiCall, 'operation' | 'input'>): boolean {
  return sets(call, 'obPublishedAt')
}

/** Whether the call claims rows for a sweep. */
export function isClaim(call: Pick<ApiCall, 'operation' | 'input'>): boolean {
  return sets(call, 'obClaims')
}

function sets({ operation, input }: Pick<ApiCall, 'operation' | 'input'>, attribute: string): boolean {
  if (operation !== 'BatchExecuteStatement') return false
  const statements = input['Statements'] as readonly { readonly Statement: string }[]
  return statements.some(({ Statement }) => Statement.includes(`"${attribute}"=?`))
}

/** Returns the IDs of the events in a PutEvents call. A heartbeat has no ID. */
export function sentEventIds({ input }: Pick<RecordedCall, 'input'>): string[] {
  const entries = Array.isArray(input['Entries']) ? input['Entries'] : []
  return entries.flatMap(({ Detail: detail }: { readonly Detail?: unknown }) => {
    const { metadata } = JSON.parse(String(detail)) as { readonly metadata?: { readonly eventId: string } }
    return metadata === undefined ? [] : [metadata.eventId]
  })
}

interface Keys {
  readonly Keys: readonly { readonly sk?: { readonly S?: string } }[]
}

/** Returns the IDs of the events whose rows a BatchGetItem call asks for. */
export function lookedUpIds({ input }: Pick<RecordedCall, 'input'>): string[] {
  const tables = Object.values((input['RequestItems'] ?? {}) as Readonly<Record<string, Keys>>)
  return tables.flatMap(({ Keys: keys }) => keys.flatMap(({ sk }) => sk?.S ?? []))
}

interface Text {
  readonly S?: string
}

/** Returns the ID of the event that a PartiQL statement marks PUBLISHED, or undefined for any other statement. */
export function markedId({ Parameters: parameters }: Readonly<Record<string, unknown>>): string | undefined {
  const values: readonly (Text | undefined)[] = Array.isArray(parameters) ? parameters : []
  // The parameters are the new values (status, time, TTL), then the row's key.
  const [status, , , , sortKey] = values
  return status?.S === 'PUBLISHED' ? sortKey?.S : undefined
}

/** Adds up all values of a metric. */
export async function sumOfMetric(cloud: LocalCloud, name: string): Promise<number> {
  const points = await cloud.metrics({ name })
  return points.reduce((sum, { value, count }) => sum + value * count, 0)
}
