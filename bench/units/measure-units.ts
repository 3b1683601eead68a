import { marshall } from '@aws-sdk/util-dynamodb'
import { itemBytes } from '../../lib/store/item-bytes.js'
import { chunk } from '../../lib/util/collections.js'
import { streamRecord } from '../../test/support/delivery/rows.js'
import type { BenchRun } from '../bench-run.js'
import { fillTable } from '../rows/fill-table.js'
import type { Row } from '../rows/new-rows.js'
import type { RowState } from '../rows/row-states.js'
import { consumedBetween } from '../services/consumed-between.js'
import type { Consumption } from '../services/consumption.js'
import { withTable } from '../services/with-table.js'
import { functionVariables } from '../subject/function-variables.js'
import type { EventConsumption } from './event-consumption.js'
import { redriveMessage } from './redrive-message.js'
import { writeConsumption } from './write-consumption.js'

const ROWS = 1_000
const BATCH_SIZE = 100
/** How many messages the redrive function receives per invocation. */
const REDRIVE_BATCH_SIZE = 10

export interface UnitFigures {
  readonly events: EventConsumption
  /** The size of a newly written row. */
  readonly rowBytes: number
}

/** Runs each step with the bundled functions on a real engine, and records the capacity that the engine reports. */
export async function measureUnits(run: BenchRun): Promise<UnitFigures> {
  run.tell('Counting calls and capacity units …')
  let rowBytes = 0
  const batches = (rows: readonly Row[]) => {
    rowBytes = Math.max(...rows.map((row) => itemBytes(marshall(row))))
    return chunk(rows, BATCH_SIZE).map((batch) => ({
      Records: batch.map((row, index) => streamRecord(row, String(index).padStart(21, '1'))),
    }))
  }
  const entry = 'lambdas/relay.ts'
  const relay = await step(run, { entry, state: 'fresh' }, batches)
  const relayToArchive = await step(run, { entry, state: 'fresh', hasArchive: true }, batches)
  const redrive = await step(run, { entry: 'lambdas/redrive.ts', state: 'dead' }, (rows) =>
    chunk(rows, REDRIVE_BATCH_SIZE).map((batch) => ({ Records: batch.map(redriveMessage) })),
  )
  return {
    rowBytes,
    events: {
      write: await writeConsumption(),
      relay,
      relayToArchive,
      sweep: await step(run, { entry: 'lambdas/sweeper.ts', state: 'handedOver' }, () => [{}]),
      archive: await step(run, { entry: 'lambdas/sweeper.ts', state: 'published', hasArchive: true }, () => [
        {},
      ]),
      redrive,
      emptySweep: await step(run, { entry: 'lambdas/sweeper.ts', state: 'fresh', rows: 0 }, () => [{}]),
    },
  }
}

interface Step {
  readonly entry: string
  /** The state of the rows when the step begins. */
  readonly state: RowState
  readonly hasArchive?: boolean
  /** @default ROWS */
  readonly rows?: number
}

/** Returns the step's consumption per row, or its total if there are no rows. */
async function step(
  { workshop }: BenchRun,
  { entry, state, hasArchive = false, rows = ROWS }: Step,
  payloads: (rows: readonly Row[]) => readonly unknown[],
): Promise<Consumption> {
  return withTable({ isMetered: true }, async (services) => {
    const invocations = payloads(await fillTable(services.endpoint, { state, rows }))
    const variables = functionVariables(services.endpoint, { hasArchive })
    const subject = await workshop.subject({ entry, variables })
    try {
      await subject.load(invocations)
      const before = services.consumption()
      await subject.run(invocations.length)
      return consumedBetween(before, services.consumption(), Math.max(1, rows))
    } finally {
      await subject.stop()
    }
  })
}
