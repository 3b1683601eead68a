// DynamoDB takes a table's ARN in place of its name, but the engines take only names. So the request is changed to have
// names, and the response is changed back to have what the caller sent. The ARN of another account or Region stays in
// the request, so that it finds no table here. A PartiQL statement is left alone, because the API documents no ARN there.

import type { RunLocation } from '../../core/arn.js'
import { AwsError } from '../../core/errors.js'
import { isRecord, type JsonRecord } from '../../core/json.js'
import type { Backend } from '../../gateway/backend.js'
import { type GatewayResponse, responseBody } from '../../gateway/gateway-message.js'

type Rename = (table: string) => string

/** The members of a batch's or a transaction's response whose keys are tables. */
const KEYED_BY_TABLE: readonly string[] = [
  'Responses',
  'UnprocessedKeys',
  'UnprocessedItems',
  'ItemCollectionMetrics',
]

/** Lets a backend that knows its tables only by name take their ARNs too. */
export function acceptTableArns(backend: Backend, { region, accountId }: RunLocation): Backend {
  const prefix = `arn:aws:dynamodb:${region}:${accountId}:table/`
  return {
    ...backend,
    handle: async (call, request) => {
      const arnsByName = new Map<string, string>()
      const input = renameInRequest(call.input, (table) => {
        if (!table.startsWith(prefix) || table.includes('/', prefix.length)) return table
        const name = table.slice(prefix.length)
        arnsByName.set(name, table)
        return name
      })
      if (arnsByName.size === 0) return backend.handle(call, request)
      const body = Buffer.from(JSON.stringify(input))
      const response = await backend.handle({ ...call, input }, { ...request, body })
      return renameInResponse(response, (name) => arnsByName.get(name) ?? name)
    },
  }
}

/** Leaves malformed parts as they are, so that the engine rejects them. */
function renameInRequest(input: JsonRecord, rename: Rename): JsonRecord {
  const { RequestItems: batch, TransactItems: transaction } = input
  const renameActions = (item: unknown): unknown =>
    isRecord(item)
      ? Object.fromEntries(Object.entries(item).map(([kind, action]) => [kind, renameTable(action, rename)]))
      : item
  return {
    ...renameTable(input, rename),
    ...(isRecord(batch) && { RequestItems: renameKeys(batch, rename) }),
    ...(Array.isArray(transaction) && { TransactItems: transaction.map(renameActions) }),
  }
}

/** https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_ConsumedCapacity.html */
function renameInResponse(response: GatewayResponse, rename: Rename): GatewayResponse {
  if (response.statusCode !== 200) return response
  const output: Record<string, unknown> = { ...responseBody(response) }
  for (const member of KEYED_BY_TABLE) {
    const byTable = output[member]
    if (isRecord(byTable)) output[member] = renameKeys(byTable, rename)
  }
  const capacity = output['ConsumedCapacity']
  output['ConsumedCapacity'] = Array.isArray(capacity)
    ? capacity.map((entry) => renameTable(entry, rename))
    : renameTable(capacity, rename)
  // The engine's checksum covers only the original body.
  const { 'x-amz-crc32': _checksum, ...headers } = response.headers
  return { ...response, headers, body: Buffer.from(JSON.stringify(output)) }
}

function renameTable<Value>(value: Value, rename: Rename): Value {
  if (!isRecord(value) || typeof value['TableName'] !== 'string') return value
  return { ...value, TableName: rename(value['TableName']) }
}

/** @throws AwsError ValidationException if two keys name the same table, because one would replace the other */
function renameKeys(byTable: JsonRecord, rename: Rename): JsonRecord {
  const renamed = new Map(Object.entries(byTable).map(([table, value]) => [rename(table), value]))
  if (renamed.size === Object.keys(byTable).length) return Object.fromEntries(renamed)
  throw new AwsError(
    'ValidationException',
    'The local cloud does not take a batch that has the same table by its name and by its ARN. Use only one of them.',
  )
}
