// Parallel reads can use up a provisioned table's capacity, which throttles the app that shares it. So such a table
// gets one small read at a time. https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/bp-query-scan.html

import {
  type BatchGetItemInput,
  type BatchGetItemOutput,
  DescribeTableCommand,
  type DynamoDBClient,
  type ScanInput,
  type TableDescription,
} from '@aws-sdk/client-dynamodb'
import { chunk } from '../../../../lib/util/collections.js'
import { ignoreDenials } from '../../denied-reads.js'
import { goOnIfDenied } from '../../errors.js'
import { isThrottled } from './patient-reads.js'

const ITEM_READ = /^(BatchGetItem|GetItem|Query|Scan)Command$/
/** With items of 1 KB, both come to 25 read units a call. */
const ITEMS_PER_SCAN = 100
const KEYS_PER_BATCH = 25

type Input = Partial<ScanInput & BatchGetItemInput>

/** An on-demand table reports a capacity of 0. A table that was always provisioned may report no billing mode. */
export function isProvisioned({ BillingModeSummary, ProvisionedThroughput }: TableDescription): boolean {
  return (
    BillingModeSummary?.BillingMode !== 'PAY_PER_REQUEST' &&
    (ProvisionedThroughput?.ReadCapacityUnits ?? 0) > 0
  )
}

/** Applies to all later reads of this client and its document client. Each batch must read only one table. */
export function limitProvisionedReads(client: DynamoDBClient): void {
  const queues = new Map<string, Promise<ReadQueue | undefined>>()
  client.middlewareStack.add(
    (next, { commandName = '' }) =>
      async (args) => {
        if (!ITEM_READ.test(commandName)) return next(args)
        const input = args.input as Input
        const [table = ''] = input.RequestItems ? Object.keys(input.RequestItems) : [input.TableName]
        if (!queues.has(table)) queues.set(table, createQueueIfProvisioned(client, table))
        const queue = await queues.get(table)
        if (queue === undefined) return next(args)
        const send = (part: Input): ReturnType<typeof next> => queue.add(() => next({ ...args, input: part }))
        if (input.RequestItems) return sendInParts(input, table, send)
        return send(
          commandName === 'ScanCommand' ? { ...input, Limit: input.Limit ?? ITEMS_PER_SCAN } : input,
        )
      },
    // This wraps `withPatientReads`, so the other reads also wait while one is throttled.
    { step: 'initialize', priority: 'high', name: 'limitProvisionedReads', override: true },
  )
}

/** Not every role that may read an inbox may describe its table. Such a table counts as on-demand. */
async function createQueueIfProvisioned(
  client: DynamoDBClient,
  TableName: string,
): Promise<ReadQueue | undefined> {
  const described = await ignoreDenials(() => client.send(new DescribeTableCommand({ TableName }))).catch(
    goOnIfDenied,
  )
  return described && isProvisioned(described.Table ?? {}) ? new ReadQueue() : undefined
}

class ReadQueue {
  #last: Promise<unknown> = Promise.resolve()

  /** Once a read has given up on a throttled table, the later ones fail too. Otherwise each would wait as long again. */
  add<Result>(read: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(read, (error: unknown) =>
      isThrottled(error) ? Promise.reject(error) : read(),
    )
    this.#last = result
    return result
  }
}

/** Splits a batch, and joins the responses. */
async function sendInParts<Result extends { readonly output: object }>(
  input: Input,
  table: string,
  send: (part: Input) => Promise<Result>,
): Promise<Result> {
  const request = input.RequestItems?.[table]
  const results: Result[] = []
  for (const Keys of chunk(request?.Keys ?? [], KEYS_PER_BATCH))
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
