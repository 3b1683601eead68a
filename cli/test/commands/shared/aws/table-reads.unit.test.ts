import { setImmediate } from 'node:timers/promises'
import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '../../../../../lib/util/clock.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { getItems } from '../../../../commands/shared/aws/get-items.js'
import { limitTableReads } from '../../../../commands/shared/aws/table-reads.js'
import { isSmallTable } from '../../../../commands/shared/rows/published-rows.js'

const PROVISIONED = { Table: { ProvisionedThroughput: { ReadCapacityUnits: 25 } } }
const THROTTLED = { __type: 'ProvisionedThroughputExceededException' }
const KEYS = Array.from({ length: 60 }, (_, at) => ({ pk: String(at) }))

/** A table that has every key. It first gives the `failures`, and leaves one key of a batch of 25 unprocessed. */
function setUp(description: object, failures: object[] = []) {
  vi.stubEnv('AWS_MAX_ATTEMPTS', '1')
  const sleep = vi.spyOn(systemClock, 'sleep').mockResolvedValue()
  const credentials = { accessKeyId: 'a', secretAccessKey: 'b' }
  const clients = awsClients({ region: 'us-east-1', endpointUrl: 'http://127.0.0.1:9', credentials })
  onTestFinished(() => {
    clients.close()
    sleep.mockRestore()
    vi.unstubAllEnvs()
  })
  const seen = { open: 0, mostAtOnce: 0, sizes: [] as unknown[] }
  const read = async (body: string | Uint8Array): Promise<object> => {
    const { RequestItems, Limit } = JSON.parse(
      typeof body === 'string' ? body : new TextDecoder().decode(body),
    )
    const keys = RequestItems?.work.Keys ?? []
    seen.sizes.push(keys.length || Limit)
    seen.mostAtOnce = Math.max(seen.mostAtOnce, ++seen.open)
    await setImmediate()
    seen.open -= 1
    const Keys = keys.length === 25 ? keys.splice(-1) : []
    return failures.shift() ?? { Responses: { work: keys }, UnprocessedKeys: { work: { Keys } } }
  }
  // No request is sent.
  vi.spyOn(clients.dynamodb.config.requestHandler, 'handle').mockImplementation(async ({ headers, body }) => {
    const answer = headers['x-amz-target'].endsWith('DescribeTable') ? description : await read(body)
    return {
      response: {
        statusCode: '__type' in answer ? 400 : 200,
        headers: {},
        body: Buffer.from(JSON.stringify(answer)),
      },
    }
  })
  limitTableReads(clients.dynamodb)
  return {
    clients,
    seen,
    get: () => getItems(clients, { tableName: 'work', keys: { partitionKey: 'pk' } }, KEYS),
    scan: () => clients.documents.send(new ScanCommand({ TableName: 'work' })),
  }
}

it('reads everything from a provisioned table, with one small call at a time', async () => {
  const { seen, get, scan } = setUp(PROVISIONED)
  const [, items] = await Promise.all([scan(), get()])
  expect(items).toEqual(KEYS)
  expect(seen).toMatchObject({ mostAtOnce: 1, sizes: [100, 25, 25, 10, 2] })
})

it.each([
  ['is on demand', { Table: { BillingModeSummary: { BillingMode: 'PAY_PER_REQUEST' } } }],
  ['has lost its maximum', { Table: { OnDemandThroughput: { MaxReadRequestUnits: -1 } } }],
  ['the role may not describe', { __type: 'AccessDeniedException' }],
])('does not limit the reads of a table that %s', async (_, description) => {
  const { seen, get, scan } = setUp(description)
  await Promise.all([scan(), get()])
  expect(seen).toMatchObject({ mostAtOnce: 2, sizes: [undefined, 60] })
})

it('waits while a batch is throttled, and holds the other reads back', async () => {
  const { seen, get, scan } = setUp(PROVISIONED, [THROTTLED, THROTTLED])
  const [items] = await Promise.all([get(), scan()])
  expect(items).toEqual(KEYS)
  expect(seen.sizes.slice(0, 4)).toEqual([25, 25, 25, 100])
})

it('gives up once for all reads if the table stays throttled', async () => {
  const { seen, get, scan } = setUp(PROVISIONED, Array(20).fill(THROTTLED))
  const failed = { reason: { name: THROTTLED.__type } }
  expect(await Promise.allSettled([scan(), get()])).toMatchObject([failed, failed])
  expect(seen.sizes).toHaveLength(7)
})

it('goes on after a read is denied', async () => {
  const { get, scan } = setUp(PROVISIONED, [{ __type: 'AccessDeniedException' }])
  expect(await Promise.allSettled([scan(), get()])).toMatchObject([{ status: 'rejected' }, { value: KEYS }])
})

describe('an on-demand table with a maximum', () => {
  const withMaximum = (MaxReadRequestUnits) => ({ OnDemandThroughput: { MaxReadRequestUnits } })

  /** Ten readers get 100 keys each, or scan an index. Each call takes 20 ms. */
  async function read(Table, { unitsPerItem = 1, IndexName = undefined } = {}) {
    const { clients } = setUp({ Table })
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const sleep = (milliseconds) => new Promise((resolve) => setTimeout(resolve, Math.ceil(milliseconds)))
    vi.mocked(systemClock.sleep).mockImplementation(sleep)
    const start = Date.now()
    const calls = []
    // This answers in place of DynamoDB, below the limit.
    clients.dynamodb.middlewareStack.add(
      (_, { commandName }) =>
        async ({ input: { RequestItems, Limit, ReturnConsumedCapacity } }) => {
          if (commandName === 'DescribeTableCommand') return { output: { Table } }
          const keys = RequestItems?.work.Keys
          const CapacityUnits = (keys?.length ?? Limit / 4) * unitsPerItem
          calls.push({ at: Date.now() - start, units: CapacityUnits })
          await sleep(20)
          const used = ReturnConsumedCapacity && (keys ? [{ CapacityUnits }] : { CapacityUnits })
          return { output: { Responses: { work: keys }, ConsumedCapacity: used } }
        },
      { step: 'initialize', priority: 'low' },
    )
    const keys = Array.from({ length: 100 }, (_, at) => ({ pk: String(at) }))
    const get = async () =>
      expect(await getItems(clients, { tableName: 'work', keys: { partitionKey: 'pk' } }, keys)).toEqual(keys)
    const scan = async () => {
      for (let page = 0; page < 20; page += 1)
        await clients.documents.send(new ScanCommand({ TableName: 'work', IndexName }))
    }
    let isDone = false
    const all = Promise.all(Array.from({ length: 10 }, IndexName ? scan : get)).finally(() => (isDone = true))
    while (!isDone) await vi.advanceTimersToNextTimerAsync()
    await all
    const unitsFrom = (from, to) =>
      calls.reduce((sum, { at, units }) => (at >= from && at < to ? sum + units : sum), 0)
    return {
      average: (unitsFrom(0, calls.at(-1).at) * 1_000) / calls.at(-1).at,
      peak: Math.max(...calls.map(({ at }) => unitsFrom(at, at + 1_000))),
      milliseconds: Date.now() - start,
    }
  }

  it.each([[1], [8]])('is read at half of it, if an item costs %i units', async (unitsPerItem) => {
    const { average, peak } = await read(withMaximum(100), { unitsPerItem })
    expect(average).toBeCloseTo(50, 0)
    expect(peak).toBeLessThan(100)
  })

  it("has its index read at half of the index's own maximum", async () => {
    const GlobalSecondaryIndexes = [{ IndexName: 'owner', ...withMaximum(100) }]
    const { average, peak } = await read(
      { ...withMaximum(4_000), GlobalSecondaryIndexes },
      { IndexName: 'owner' },
    )
    expect(average).toBeCloseTo(50, -1)
    expect(peak).toBeLessThan(100)
  })

  it('is still read in parallel if the maximum is high', async () => {
    expect((await read(withMaximum(40_000))).milliseconds).toBeLessThan(100)
  })

  it('is not scanned by the hourly check if that would take too long', async () => {
    const isSmall = (limits) => isSmallTable({ table: async () => ({ TableSizeBytes: 1e8, ...limits }) })
    expect([await isSmall(withMaximum(100)), await isSmall(withMaximum(4_000))]).toEqual([false, true])
  })
})
