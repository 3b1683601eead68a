import { randomUUID } from 'node:crypto'
import { type PutCommandInput, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../aws/paginate.js'
import { DROP_PREFIX } from '../../store/layout.js'
import { keyAttributes } from '../../store/row.js'
import { isPlainObject } from '../../util/json.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { CliError } from '../errors.js'
import type { OperateOptions } from '../options.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { jsonText, textTable } from '../text.js'

/** Who dropped which dead letter. It has no payload, and never expires. Unknown values are null. */
export interface DropRecord {
  readonly droppedAt: string
  readonly droppedBy: string
  /** Null for a dead letter of the outbox. So is `messageId`. */
  readonly consumer: string | null
  readonly messageId: string | null
  readonly eventId: string | null
  readonly eventType: string | null
  readonly aggregateType: string | null
  readonly aggregateId: string | null
  readonly reason: string | null
}

/** The whole record is in one attribute, so that it cannot end up in one of the user's indexes. */
const ATTRIBUTE = 'outboxDrop'

/** The write that stores a record. Its sort key begins with the time. */
export function putDropRecord(
  { name, tableName, keys }: OutboxResources,
  record: DropRecord,
): Pick<PutCommandInput, 'TableName' | 'Item'> {
  const partition = `${DROP_PREFIX}${name}`
  const sort = `${record.droppedAt}#${randomUUID()}`
  const key = keys.sortKey === undefined ? { partition: `${partition}#${sort}` } : { partition, sort }
  return { TableName: tableName, Item: { ...keyAttributes(key, keys), [ATTRIBUTE]: record } }
}

/** All records, newest first. @throws CliError, the SDK's error */
export async function readDrops(
  { documents }: AwsClients,
  { name, tableName, keys }: OutboxResources,
): Promise<DropRecord[]> {
  if (keys.sortKey === undefined)
    throw new CliError(
      `Table ${tableName} has no sort key, so its drops cannot be listed. Scan it for keys that begin with ${DROP_PREFIX}${name}#`,
    )
  const pages = paginate('LastEvaluatedKey', (after?: Record<string, unknown>) =>
    documents.send(
      new QueryCommand({
        TableName: tableName,
        KeyConditionExpression: '#key = :key',
        ExpressionAttributeNames: { '#key': keys.partitionKey },
        ExpressionAttributeValues: { ':key': `${DROP_PREFIX}${name}` },
        ScanIndexForward: false,
        ConsistentRead: true,
        ExclusiveStartKey: after,
      }),
    ),
  )
  const drops: DropRecord[] = []
  for await (const { Items = [] } of pages)
    drops.push(...Items.map((item) => item[ATTRIBUTE]).filter((drop): boolean => isPlainObject(drop)))
  return drops
}

/** Prints all records, newest first. @throws CliError, the SDK's error */
export async function printDropHistory(
  clients: AwsClients,
  outbox: OutboxResources,
  { json }: OperateOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  const drops = await readDrops(clients, outbox)
  const rows = drops.map((drop) => {
    const text = (field: keyof DropRecord): string => String(drop[field] ?? '-')
    const id = text(drop.eventId === null ? 'messageId' : 'eventId')
    return [text('droppedAt'), id, text('eventType'), text('consumer'), text('reason'), text('droppedBy')]
  })
  if (json === true) terminal.out(jsonText({ outbox: outbox.name, drops }))
  else if (drops.length === 0) terminal.out('Nothing has been dropped')
  else
    for (const line of textTable(['DROPPED', 'EVENT', 'TYPE', 'CONSUMER', 'REASON', 'BY'], rows))
      terminal.out(line)
  return EXIT_CODE.done
}
