import { once } from 'node:events'
import type { IncomingHttpHeaders } from 'node:http'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { gunzipSync } from 'node:zlib'
import { DeleteTableCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { isRecord } from '../../local/cloud/core/json.js'
import { takeConsumedCapacity } from '../../local/cloud/gateway/call-capacity.js'
import { capacityMeter } from '../../local/cloud/services/dynamodb/consumed-capacity.js'
import type { DynamoDbEngine } from '../../local/cloud/services/dynamodb/dynamodb-engine.js'
import { startDynamoDbEngine } from '../../local/cloud/services/dynamodb/engine.js'
import { clientConfig, SOURCE, TABLE_NAME } from './environment.js'
import type { Consumption } from './meter.js'
import { Meter } from './meter.js'
import { createTable } from './rows.js'
import type { StubResponse } from './stubs.js'
import { jsonResponse, stubPutEvents } from './stubs.js'

export interface BenchServices {
  /** The one endpoint that serves all services. */
  readonly endpoint: string
  readonly consumption: () => Consumption
  /** Counts accepted PutEvents entries, except heartbeats, and lines written to the archive. */
  readonly accepted: () => number
  /** Rows that were deleted. */
  readonly deleted: () => number
  /** @throws Error if a call had no stub. The function may have gone on without it, which would falsify the figures. */
  readonly stop: () => Promise<void>
}

export interface ServicesOptions {
  /** A stub that replaces the DynamoDB engine and responds immediately. @default - a real engine */
  readonly dynamodb?: (operation: string, body: Buffer) => StubResponse
  /** Whether to record the capacity that each call to the engine consumes. @default false */
  readonly isMetered?: boolean
  /** The minimum duration of each call. Milliseconds. @default - no wait */
  readonly latency?: number
  /** Called for each request, before the response is sent. */
  readonly onRequest?: (operation: string, body: Buffer) => void
  /** Called with the details of the accepted events, after EventBridge's response is sent. */
  readonly onAccepted?: (details: readonly string[]) => void
}

/**
 * Starts stand-ins for the AWS services. DynamoDB is a real engine unless you pass a stub. The other services are stubs
 * that respond immediately, so the caller's only cost is the call itself.
 */
export async function startServices(options: ServicesOptions = {}): Promise<BenchServices> {
  const { onRequest, onAccepted } = options
  const meter = new Meter()
  const dynamodb = await startDynamoDb(options, meter)
  let accepted = 0
  let deleted = 0

  const respond = async (
    request: IncomingMessage,
  ): Promise<StubResponse & { readonly after?: () => void }> => {
    const body = await buffer(request)
    const target = String(request.headers['x-amz-target'] ?? '')
    const operation = operationOf(request, target)
    meter.addCall(operation)
    onRequest?.(operation, body)
    if (options.latency !== undefined) await setTimeout(options.latency)
    if (operation === 'PutObject') {
      accepted += linesIn(body)
      return { statusCode: 200, headers: { etag: '"bench"' }, body: '' }
    }
    if (target.startsWith('DynamoDB')) {
      if (operation === 'BatchExecuteStatement') deleted += body.toString().split('DELETE FROM').length - 1
      return dynamodb.respond(request.headers, body)
    }
    if (operation === 'PutEvents') {
      const { response, accepted: details } = stubPutEvents(
        body,
        SOURCE,
        'smithy-protocol' in request.headers,
      )
      accepted += details.length
      return { ...response, after: () => onAccepted?.(details) }
    }
    if (operation === 'DescribeEventBus') return jsonResponse({ Name: 'bench' })
    if (operation === 'GetEventSourceMapping') return jsonResponse({ State: 'Enabled' })
    throw new Error(`The benchmark has no stub for ${request.method} ${request.url} ${target}`)
  }

  let failure: unknown
  const server = createServer((request, response) => {
    respond(request).then(
      ({ statusCode, headers, body, after }) => {
        response.writeHead(statusCode, headers)
        response.end(body, after)
      },
      (error: unknown) => {
        console.error(error)
        if (request.complete) failure ??= error
        response.destroy()
      },
    )
  })
  // Let clients close idle connections. If the server closes one just as a client reuses it, the client gets an error.
  server.keepAliveTimeout = 0
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return {
    endpoint: `http://127.0.0.1:${port}`,
    consumption: () => meter.read(),
    accepted: () => accepted,
    deleted: () => deleted,
    stop: async () => {
      server.closeAllConnections()
      server.close()
      await dynamodb.stop()
      if (failure !== undefined) throw failure
    },
  }
}

/** S3, Lambda and the v2 bus identify the operation by method and path, not by a target header. */
function operationOf({ method, url }: IncomingMessage, target: string): string {
  if (target !== '') return target.slice(target.indexOf('.') + 1)
  if (url?.endsWith('/operation/PutEvents') === true) return 'PutEvents'
  if (method === 'PUT') return 'PutObject'
  return url?.includes('/event-source-mappings/') === true ? 'GetEventSourceMapping' : `${method}`
}

/** Counts the lines of an archive object. This runs outside the sweeper's process, so it adds no CPU time there. */
function linesIn(object: Uint8Array): number {
  return gunzipSync(object).toString('utf8').split('\n').length - 1
}

/** Starts the services with an empty table, runs `work`, and stops them again. */
export async function withTable<Result>(
  options: ServicesOptions,
  work: (services: BenchServices) => Promise<Result>,
): Promise<Result> {
  const services = await startServices(options)
  const client = new DynamoDBClient(clientConfig(services.endpoint))
  try {
    await createTable(client, TABLE_NAME)
    const result = await work(services)
    // An external engine keeps running, so the table would otherwise stay there.
    await client.send(new DeleteTableCommand({ TableName: TABLE_NAME }))
    return result
  } finally {
    client.destroy()
    await services.stop()
  }
}

async function startDynamoDb(
  { dynamodb: stub, isMetered }: ServicesOptions,
  meter: Meter,
): Promise<{ readonly respond: Responder; readonly stop: () => Promise<void> }> {
  if (stub !== undefined)
    return {
      respond: async (headers, body) => stub(targetOperation(headers), body),
      stop: async () => undefined,
    }
  const engine = await startDynamoDbEngine(process.env['DYNAMODB_ENDPOINT'], 'BENCH')
  return {
    respond: isMetered === true ? meteredEngine(engine, meter) : engine.forward,
    stop: () => engine.stop(),
  }
}

type Responder = (headers: IncomingHttpHeaders, body: Buffer) => Promise<StubResponse>

function targetOperation(headers: IncomingHttpHeaders): string {
  return String(headers['x-amz-target']).split('.')[1] ?? ''
}

/** Forwards calls to the engine and records the capacity that each one consumes, as the local cloud does. */
function meteredEngine(engine: DynamoDbEngine, meter: Meter): Responder {
  return async (headers, body) => {
    const operation = targetOperation(headers)
    const input: unknown = JSON.parse(body.toString('utf8'))
    if (!isRecord(input)) throw new TypeError(`Expected the body of ${operation} to be a JSON object`)
    const measurement = capacityMeter(operation, input)
    const sent =
      measurement.asked === undefined
        ? body
        : Buffer.from(JSON.stringify({ ...input, ReturnConsumedCapacity: measurement.asked }))
    const { response, capacity } = takeConsumedCapacity(
      measurement.measure(await engine.forward(headers, sent)),
    )
    if (capacity !== undefined) meter.addCapacity(capacity)
    return response
  }
}
