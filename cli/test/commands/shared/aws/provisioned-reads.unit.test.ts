import { setImmediate } from 'node:timers/promises'
import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '../../../../../lib/util/clock.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { getItems } from '../../../../commands/shared/aws/get-items.js'
import { limitProvisionedReads } from '../../../../commands/shared/aws/provisioned-reads.js'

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
  limitProvisionedReads(clients.dynamodb)
  return {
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
