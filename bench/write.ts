import type { AttributeValue } from '@aws-sdk/client-dynamodb'
import type { TransactWriteCommandInput } from '@aws-sdk/lib-dynamodb'
import { unmarshall } from '@aws-sdk/util-dynamodb'
import type { NewOrder } from './handlers/transact.js'
import { type BenchRun, type Figure, figure, median, ratio } from './shared/benchmark.js'
import { functionVariables } from './shared/environment.js'
import { measureCpu } from './shared/function-process.js'
import { startServices } from './shared/services.js'
import { stubTable } from './shared/stubs.js'

/** Invocations per round. */
const INVOCATIONS = 200
export const ORDERS: readonly NewOrder[] = Array.from({ length: 20 }, (_, index) => order(index))

/** Measures the CPU time that `outbox.transact` adds to its SDK call, for an order and one event. */
export async function write({ bundler, log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  log('Writing orders …')
  const transactions: TransactWriteCommandInput[] = []
  let isRecording = true
  const services = await startServices({
    dynamodb: stubTable([]),
    onRequest: (_, body) => {
      if (isRecording) transactions.push(toTransactionInput(body))
    },
  })
  const variables = functionVariables(services.endpoint)
  const [outbox, raw] = await Promise.all([
    bundler.start({ entry: 'bench/handlers/transact.ts', variables }),
    bundler.start({ entry: 'bench/handlers/raw-transaction.ts', variables }),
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
    const times = await measureCpu(workloads, { isTiny })
    return [
      figure('CPU of a transaction', median(times.outbox), 'ms'),
      figure('CPU of the raw call', median(times.raw), 'ms'),
      figure('CPU, transaction / raw call', ratio(times.outbox, times.raw), '×'),
    ]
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

interface SentTransaction {
  readonly TransactItems: readonly {
    readonly Put: { readonly Item: Readonly<Record<string, AttributeValue>> }
  }[]
}

/** Converts a recorded request body into input for the DocumentClient. */
function toTransactionInput(body: Buffer): TransactWriteCommandInput {
  const { TransactItems } = JSON.parse(body.toString('utf8')) as SentTransaction
  return {
    TransactItems: TransactItems.map(({ Put }) => {
      const { Item, ...others } = Put as typeof Put & { readonly TableName: string }
      return { Put: { ...others, Item: unmarshall(Item) } }
    }),
  }
}
