// Our reads must not throttle the app that shares a table. So a provisioned table gets one small read at a time, and an
// on-demand table with a maximum gets at most half of that maximum.
// https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/bp-query-scan.html

import {
  type BatchGetItemInput,
  type BatchGetItemOutput,
  DescribeTableCommand,
  type DynamoDBClient,
  type ScanInput,
  type ScanOutput,
  type TableDescription,
} from '@aws-sdk/client-dynamodb'
import { BATCH_GET_MAX_KEYS } from '../../../../lib/limits.js'
import { systemClock } from '../../../../lib/util/clock.js'
import { chunk } from '../../../../lib/util/collections.js'
import { ignoreDenials, onceEach } from '../../denied-reads.js'
import { goOnIfDenied } from '../../errors.js'
import { isThrottled } from './patient-reads.js'

const ITEM_READ = /^(BatchGetItem|GetItem|Query|Scan)Command$/
const PROVISIONED_UNITS_PER_CALL = 25
/** A batch pays a read unit for each key, and a consistent scan for four items of 1 KB. */
const SCANNED_PER_UNIT = 4
/** This keeps each call small beside a table's maximum. */
const MIN_CALLS_PER_SECOND = 10
/** Milliseconds. */
const TIMER_SLACK = 10

type Input = Partial<ScanInput & BatchGetItemInput>
type CallResult = { readonly output: object }

interface ReadLimit {
  /** About how many read units one batch or scan should use. */
  readonly unitsPerCall: number
  add<Result extends CallResult>(input: Input, send: (input: Input) => Promise<Result>): Promise<Result>
}

/** An on-demand table reports a capacity of 0. A table that was always provisioned may report no billing mode. */
export function isProvisioned({ BillingModeSummary, ProvisionedThroughput }: TableDescription): boolean {
  return (
    BillingModeSummary?.BillingMode !== 'PAY_PER_REQUEST' &&
    (ProvisionedThroughput?.ReadCapacityUnits ?? 0) > 0
  )
}

/** The read units a second that we may use of an on-demand table or its index: half of its maximum, or else infinity. */
export function allowedReadUnits(table: TableDescription, indexName?: string): number {
  const index = table.GlobalSecondaryIndexes?.find(({ IndexName }) => IndexName === indexName)
  // A maximum that was removed is reported as -1.
  const maximum = [index, table]
    .map((one) => one?.OnDemandThroughput?.MaxReadRequestUnits ?? 0)
    .find((units) => units > 0)
  return (maximum ?? Number.POSITIVE_INFINITY) / 2
}

/** Applies to all later reads of this client and its document client. Each batch must read only one table. */
export function limitTableReads(client: DynamoDBClient): void {
  const limitsOf = onceEach((table: string) => readLimits(client, table))
  client.middlewareStack.add(
    (next, { commandName = '' }) =>
      async (args) => {
        if (!ITEM_READ.test(commandName)) return next(args)
        const input = args.input as Input
        const [table = ''] = input.RequestItems ? Object.keys(input.RequestItems) : [input.TableName]
        const limit = (await limitsOf(table))(input.IndexName)
        if (limit === undefined) return next(args)
        const send = (part: Input): ReturnType<typeof next> =>
          limit.add(part, (sent) => next({ ...args, input: sent }))
        if (input.RequestItems) return sendInParts(input, table, limit.unitsPerCall, send)
        const Limit = input.Limit ?? limit.unitsPerCall * SCANNED_PER_UNIT
        return send(commandName === 'ScanCommand' ? { ...input, Limit } : input)
      },
    // This wraps `withPatientReads`, so a provisioned table's other reads also wait while one is throttled.
    { step: 'initialize', priority: 'high', name: 'limitTableReads', override: true },
  )
}

/** Not every role that may read an inbox may describe its table. Such a table gets no limit. */
async function readLimits(
  client: DynamoDBClient,
  TableName: string,
): Promise<(indexName?: string) => ReadLimit | undefined> {
  const command = new DescribeTableCommand({ TableName })
  const { Table = {} } = (await ignoreDenials(() => client.send(command)).catch(goOnIfDenied)) ?? {}
  if (isProvisioned(Table)) {
    const queue = new ReadQueue()
    return () => queue
  }
  // A global index has its own capacity.
  const paces = new Map<string | undefined, ReadPace>()
  return (indexName) => {
    const units = allowedReadUnits(Table, indexName)
    if (Number.isFinite(units) && !paces.has(indexName)) paces.set(indexName, new ReadPace(units))
    return paces.get(indexName)
  }
}

/** Spaces the reads by what they cost. They may overlap, because a high maximum must not slow the check down. */
class ReadPace implements ReadLimit {
  readonly unitsPerCall: number
  readonly #millisecondsPerUnit: number
  #freeAt = 0
  #last: Promise<void> = Promise.resolve()

  constructor(unitsPerSecond: number) {
    this.unitsPerCall = Math.min(Math.ceil(unitsPerSecond / MIN_CALLS_PER_SECOND), BATCH_GET_MAX_KEYS)
    this.#millisecondsPerUnit = 1_000 / unitsPerSecond
  }

  /** Only the response tells how large the items are. So a read pays its least cost first, and the rest afterwards. */
  async add<Result extends CallResult>(
    input: Input,
    read: (input: Input) => Promise<Result>,
  ): Promise<Result> {
    const { Keys, ConsistentRead } = Object.values(input.RequestItems ?? {})[0] ?? {
      ...input,
      Keys: undefined,
    }
    const least = (Keys?.length ?? 1) * (ConsistentRead ? 1 : 0.5)
    this.#last = this.#last.then(() => this.#waitToPay(least))
    await this.#last
    const result = await read({ ...input, ReturnConsumedCapacity: 'TOTAL' })
    const { ConsumedCapacity = [] } = result.output as Partial<ScanOutput | BatchGetItemOutput>
    const { CapacityUnits = least } = [ConsumedCapacity].flat()[0] ?? {}
    this.#freeAt += (CapacityUnits - least) * this.#millisecondsPerUnit
    return result
  }

  async #waitToPay(units: number): Promise<void> {
    // A response can move the time on while this sleeps.
    while (systemClock.now() < this.#freeAt) await systemClock.sleep(this.#freeAt - systemClock.now())
    // A timer fires a little late, and that time must not be lost for each of many small reads.
    this.#freeAt = Math.max(this.#freeAt, systemClock.now() - TIMER_SLACK) + units * this.#millisecondsPerUnit
  }
}

class ReadQueue implements ReadLimit {
  readonly unitsPerCall: number = PROVISIONED_UNITS_PER_CALL
  #last: Promise<unknown> = Promise.resolve()

  /** Once a read has given up on a throttled table, the later ones fail too. Otherwise each would wait as long again. */
  add<Result extends CallResult>(input: Input, send: (input: Input) => Promise<Result>): Promise<Result> {
    const read = (): Promise<Result> => send(input)
    const result = this.#last.then(read, (error: unknown) =>
      isThrottled(error) ? Promise.reject(error) : read(),
    )
    this.#last = result
    return result
  }
}

/** Splits a batch, and joins the responses. */
async function sendInParts<Result extends CallResult>(
  input: Input,
  table: string,
  keysPerPart: number,
  send: (part: Input) => Promise<Result>,
): Promise<Result> {
  const request = input.RequestItems?.[table]
  const results: Result[] = []
  for (const Keys of chunk(request?.Keys ?? [], keysPerPart))
    results.push(await send({ ...input, RequestItems: { [table]: { ...request, Keys } } }))
  const [first] = results
  if (first === undefined) return send(input)
  const outputs: BatchGetItemOutput[] = results.map(({ output }) => output)
  const Keys = outputs.flatMap(({ UnprocessedKeys }) => UnprocessedKeys?.[table]?.Keys ?? [])
  const joined: BatchGetItemOutput = {
    Responses: { [table]: outputs.flatMap(({ Responses }) => Responses?.[table] ?? []) },
    UnprocessedKeys: Keys.length === 0 ? {} : { [table]: { ...request, Keys } },
  }
  return { ...first, output: { ...first.output, ...joined } }
}
