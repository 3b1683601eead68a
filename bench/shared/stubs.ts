import { randomUUID } from 'node:crypto'
import type { AttributeValue } from '@aws-sdk/client-dynamodb'
import { cbor } from '@smithy/core/cbor'

/** A service's HTTP response. */
export interface StubResponse {
  readonly statusCode: number
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly body: Uint8Array | string
}

/** @param json an object, or its text */
export function jsonResponse(json: object | string): StubResponse {
  return {
    statusCode: 200,
    headers: { 'content-type': 'application/x-amz-json-1.0' },
    body: typeof json === 'string' ? json : JSON.stringify(json),
  }
}

/** EventBridge always fails an event whose detail contains this text. */
export const FAILING = 'fails each time'

interface Entry {
  readonly Source: string
  readonly Detail: string
}

interface PutEventsResult {
  readonly response: StubResponse
  /** The details of the accepted entries, without heartbeats. */
  readonly accepted: readonly string[]
}

/** Responds to PutEvents. It accepts every entry immediately, except those that contain `FAILING`. */
export function stubPutEvents(request: Buffer, source: string, isCustomBus: boolean): PutEventsResult {
  const { Entries } = (isCustomBus ? cbor.deserialize(request) : JSON.parse(request.toString('utf8'))) as {
    readonly Entries: readonly Entry[]
  }
  const accepted: string[] = []
  const results = Entries.map(({ Source, Detail }) => {
    if (Detail.includes(FAILING)) return { ErrorCode: 'InternalFailure', ErrorMessage: 'Internal failure.' }
    if (Source === source) accepted.push(Detail)
    return { EventId: randomUUID(), ...(isCustomBus && { SequenceNumber: '1', SuccessCode: 'PUBLISHED' }) }
  })
  const FailedEntryCount = results.filter((result) => 'ErrorCode' in result).length
  const body = { Entries: results, FailedEntryCount }
  return { response: isCustomBus ? cborResponse(body) : jsonResponse(body), accepted }
}

function cborResponse(body: object): StubResponse {
  return { statusCode: 200, headers: { 'smithy-protocol': 'rpc-v2-cbor' }, body: cbor.serialize(body) }
}

type Item = Readonly<Record<string, AttributeValue>>

interface Keys {
  readonly RequestItems: Readonly<
    Record<string, { readonly Keys: readonly { readonly sk: { readonly S: string } }[] }>
  >
}

/**
 * A table that responds immediately. Look-ups return the given rows. Writes succeed, but change nothing.
 *
 * @param rows each must have a unique sort key `sk`
 */
export function stubTable(rows: readonly Item[]): (operation: string, body: Buffer) => StubResponse {
  const texts = new Map(rows.map((row) => [row['sk']?.S ?? '', JSON.stringify(row)]))
  return (operation, body) => {
    if (operation === 'BatchGetItem') {
      const { RequestItems } = JSON.parse(body.toString('utf8')) as Keys
      const responses = Object.entries(RequestItems).map(
        ([table, { Keys: keys }]) =>
          `"${table}":[${keys.flatMap(({ sk }) => texts.get(sk.S) ?? []).join(',')}]`,
      )
      return jsonResponse(`{"Responses":{${responses.join(',')}},"UnprocessedKeys":{}}`)
    }
    if (operation === 'BatchExecuteStatement') {
      const statements = body.toString('utf8').split('"Statement":').length - 1
      return jsonResponse(`{"Responses":[${Array.from({ length: statements }, () => '{}').join(',')}]}`)
    }
    if (operation === 'GetItem') {
      const item = texts.get(JSON.parse(body.toString('utf8')).Key.sk?.S)
      return jsonResponse(item === undefined ? '{}' : `{"Item":${item}}`)
    }
    if (['PutItem', 'TransactWriteItems', 'UpdateItem'].includes(operation)) return jsonResponse('{}')
    throw new Error(`The DynamoDB stub does not support ${operation}`)
  }
}
