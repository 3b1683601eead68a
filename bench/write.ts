import type { TransactWriteCommandInput } from '@aws-sdk/lib-dynamodb'
import { marshall, unmarshall } from '@aws-sdk/util-dynamodb'
import { MARSHALLED_MEMBERS } from '../lib/outbox/reads/read-guard.js'
import type { NewOrder } from './handlers/transact.js'
import { type BenchRun, type Figure, figure, median, ratio } from './shared/benchmark.js'
import { functionVariables } from './shared/environment.js'
import { measureCpu } from './shared/function-process.js'
import { startServices } from './shared/services.js'
import { stubTable } from './shared/stubs.js'

/** Invocations per round. */
const INVOCATIONS = 200
export const ORDERS: readonly NewOrder[] = Array.from({ length: 20 }, (_, index) => order(index))

/** Measures the CPU time that `outbox.transact` adds to its SDK calls, for an order and one event. */
export async function write(run: BenchRun): Promise<readonly Figure[]> {
  run.log('Writing orders …')
  const writing = await compare('transact', 'raw-transaction', run)
  run.log('Reading and changing orders …')
  const reading = await compare('transact-with-get', 'raw-get-and-transaction', run)
  return [
    figure('CPU of a transaction', median(writing.outbox), 'ms'),
    figure('CPU of the raw call', median(writing.raw), 'ms'),
    figure('CPU, transaction / raw call', ratio(writing.outbox, writing.raw), '×'),
    figure('CPU with tx.get', median(reading.outbox), 'ms'),
    figure('CPU of the two raw calls', median(reading.raw), 'ms'),
    figure('CPU, with tx.get / two raw calls', ratio(reading.outbox, reading.raw), '×'),
  ]
}

/** The raw handler is given the transactions that the outbox's handler has sent. */
async function compare(
  outboxHandler: string,
  rawHandler: string,
  { bundler, isTiny }: BenchRun,
): Promise<Record<'outbox' | 'raw', readonly number[]>> {
  const transactions: TransactWriteCommandInput[] = []
  let isRecording = true
  const services = await startServices({
    dynamodb: stubTable([marshall(placedOrder())]),
    onRequest: (operation, body) => {
      if (isRecording && operation === 'TransactWriteItems') transactions.push(toTransactionInput(body))
    },
  })
  const variables = functionVariables(services.endpoint)
  const [outbox, raw] = await Promise.all([
    bundler.start({ entry: `bench/handlers/${outboxHandler}.ts`, variables }),
    bundler.start({ entry: `bench/handlers/${rawHandler}.ts`, variables }),
  ])
  try {
    await outbox.load(ORDERS)
    await outbox.run(ORDERS.length)
    isRecording = false
    await raw.load(transactions)
    const workloads = {
      outbox: { fn: outbox, invocations: INVOCATIONS, events: 1 },
      raw: { fn: raw, invocations: INVOCATIONS, events: 1 },
    }
    return await measureCpu(workloads, { isTiny })
  } finally {
    await Promise.all([outbox.stop(), raw.stop()])
    await services.stop()
  }
}

function order(index: number): NewOrder {
  return {
    orderId: `order-${String(index).padStart(8, '0')}`,
    customerId: `customer-${index}`,
    totalCents: 1_000 + index,
    note: 'x'.repeat(120),
  }
}

/** The stub returns this item for every order. */
function placedOrder(): object {
  const { orderId, ...data } = order(0)
  return {
    pk: `ORDER#${orderId}`,
    sk: 'ORDER',
    ...data,
    status: 'placed',
    version: 1,
    obRevision: 'r'.repeat(12),
  }
}

/** Converts a recorded request body into input for the DocumentClient. */
function toTransactionInput(body: Buffer): TransactWriteCommandInput {
  return JSON.parse(body.toString('utf8'), (name, value) =>
    MARSHALLED_MEMBERS.includes(name) ? unmarshall(value) : value,
  )
}
