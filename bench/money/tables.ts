import { totalCalls } from '../shared/meter.js'
import type { Counts, Load, Rate, StackCounts, TemplateCounts, Usage } from '../units/counts.js'
import {
  HAND_WRITTEN_SPEEDS,
  LINES,
  type Line,
  MONTH_SECONDS,
  monthlyBill,
  ownCost,
  provisionedSaving,
  SPEEDS,
  sum,
  type Workload,
} from './bill.js'
import { alternativeCosts, functionCost, logCost, type MillionCost, outboxCost, total } from './cost.js'

/** A table of docs/cost.md. A cell without a number is empty. */
export interface CostTable {
  readonly header: readonly string[]
  readonly rows: readonly (readonly [label: string, ...cells: (number | undefined)[]])[]
}

type Row = CostTable['rows'][number]

const RATES: readonly Rate[] = [1, 100, 1000]
const RATE_NAMES = ['1 a second', '100 a second', '1,000 a second']
const WITH_IDLE: readonly (Rate | 0)[] = [0, ...RATES]

/** Every table of docs/cost.md that has calculated figures. */
export function costTables(counts: Counts): readonly CostTable[] {
  return [totals, lines, savings, batchSizes, fixedCounts, tableToBus, steps].map((table) => table(counts))
}

function workload(stack: StackCounts, rate: Rate | 0, speeds = SPEEDS): Workload {
  const event = rate === 0 ? {} : stack.event[rate]
  const metrics = stack.metrics[rate === 0 ? 'idle' : 'busy']
  return { ...stack, eventsPerSecond: rate, event, metrics, speeds }
}

function monthly(load: Workload): number {
  return sum(Object.values(monthlyBill(load)))
}

function perMillion(usd: number, rate: number): number | undefined {
  return rate === 0 ? undefined : (usd / (rate * MONTH_SECONDS)) * 1e6
}

function totals({ outbox, handWritten, furtherConsumer, essential }: Counts): CostTable {
  const further = (rate: Rate | 0, template: TemplateCounts): number => {
    const { event, idleHour, metrics, ...rest } = workload(outbox, rate)
    return monthly({
      ...rest,
      event: event.consumer === undefined ? {} : { consumer: event.consumer },
      idleHour: idleHour.keeper === undefined ? {} : { keeper: idleHour.keeper },
      metrics: { consumer: metrics.consumer ?? 0 },
      template,
    })
  }
  const rows = (label: string, usd: (rate: Rate | 0) => number): Row[] => [
    [`${label}, a month`, ...WITH_IDLE.map((rate) => usd(rate) || undefined)],
    [`${label}, a million events`, ...WITH_IDLE.map((rate) => perMillion(usd(rate), rate))],
  ]
  return {
    header: ['USD', 'idle', ...RATE_NAMES],
    rows: [
      ...rows('this outbox', (rate) => monthly(workload(outbox, rate))),
      [
        'this outbox, a month, essential alarms',
        ...WITH_IDLE.map((rate) => monthly(workload({ ...outbox, template: essential.template }, rate))),
      ],
      ...rows('each further consumer', (rate) => further(rate, furtherConsumer)),
      [
        'each further consumer, a month, essential alarms',
        ...WITH_IDLE.map((rate) => further(rate, essential.furtherConsumer)),
      ],
      ...rows('hand-written', (rate) => monthly(workload(handWritten, rate, HAND_WRITTEN_SPEEDS))),
      ...rows('your own part', (rate) => ownCost(workload(outbox, rate))),
    ],
  }
}

function lines({ outbox, handWritten }: Counts): CostTable {
  const bills = [
    ...WITH_IDLE.map((rate) => monthlyBill(workload(outbox, rate))),
    monthlyBill(workload(handWritten, 100, HAND_WRITTEN_SPEEDS)),
  ]
  return {
    header: ['USD a month', 'idle', ...RATE_NAMES, 'hand-written, 100 a second'],
    rows: LINES.map((line: Line): Row => [line, ...bills.map((bill) => bill[line] || undefined)]),
  }
}

function savings({ outbox }: Counts): CostTable {
  const withConsumer = (rate: Rate, change: (consumer: Usage) => Usage | undefined): number => {
    const load = workload(outbox, rate)
    const { consumer } = load.event
    const event = { ...load.event, consumer: consumer && change(consumer) }
    return monthly(load) - monthly({ ...load, event })
  }
  // Without an inbox, only the write of the handler's own item is left.
  const withoutInbox = (consumer: Usage): Usage => ({
    ...consumer,
    readUnits: 0,
    writeUnits: 2,
    storedByteDays: 0,
  })
  const row = (label: string, usd: (rate: Rate) => number): Row => [label, ...RATES.map(usd)]
  return {
    header: ['USD saved a month', ...RATE_NAMES],
    rows: [
      row('provisioned capacity', (rate) => provisionedSaving(monthlyBill(workload(outbox, rate)))),
      row("`effects: 'repeatable'`", (rate) => withConsumer(rate, withoutInbox)),
      row("a consumer's `maxBatchingWindow`", (rate) => withConsumer(rate, () => outbox.event.full.consumer)),
    ],
  }
}

function batchSizes({ outbox }: Counts): CostTable {
  const loads: readonly Load[] = [...RATES, 'full']
  const row = (label: string, of: (event: StackCounts['event'][Load]) => number): Row => [
    label,
    ...loads.map((load) => of(outbox.event[load])),
  ]
  const variable = (event: StackCounts['event'][Load]): number => {
    const load = { ...workload(outbox, 1), event }
    return ((monthly(load) - monthly({ ...load, eventsPerSecond: 0 })) / MONTH_SECONDS) * 1e6
  }
  return {
    header: ['batches', ...RATE_NAMES, 'full batches'],
    rows: [
      row("events in the relay's batch", ({ relay }) => Math.round(1 / (relay?.invocations ?? 0))),
      row("events in the consumer's batch", ({ consumer }) => Math.round(1 / (consumer?.invocations ?? 0))),
      row('SQS requests for each event', ({ consumer }) => consumer?.queueRequests ?? 0),
      row('USD a million, without the fixed cost', variable),
    ],
  }
}

function fixedCounts({ outbox: { template, metrics }, furtherConsumer, essential }: Counts): CostTable {
  const split = (label: string, of: keyof TemplateCounts, counts = { template, furtherConsumer }): Row => [
    label,
    counts.template[of] - counts.furtherConsumer[of],
    counts.furtherConsumer[of],
  ]
  return {
    header: ['how many', 'the outbox', 'each consumer'],
    rows: [
      split('alarms', 'alarms'),
      split('metrics that the alarms read', 'alarmMetrics'),
      split('essential alarms', 'alarms', essential),
      split('metrics that those read', 'alarmMetrics', essential),
      ['custom metrics, idle', metrics.idle.outbox, metrics.idle.consumer],
      ['custom metrics, with events', metrics.busy.outbox, metrics.busy.consumer],
      ['`EventCount` metrics, idle', metrics.idle.mapping, 0],
      ['`EventCount` metrics, with events', metrics.busy.mapping, 0],
      split('queues that Lambda polls', 'polledQueues'),
    ],
  }
}

/** The comparison from table to bus assumes rows of this size. Bytes. */
const ROW_BYTES = 1_024

function tableToBus({ steps, outbox }: Counts): CostTable {
  const { relay } = outbox.event.full
  const functionUsd = relay === undefined ? 0 : functionCost(SPEEDS.relay, relay) + logCost(relay)
  const inputs = { rowBytes: ROW_BYTES, functionUsd }
  const { pipes, streamFunction, polling } = alternativeCosts(inputs)
  const costs = [
    outboxCost([steps.write, steps.relay], inputs),
    outboxCost([steps.write, steps.relayToArchive, steps.archive], inputs),
    outboxCost([steps.write, steps.sweep], inputs),
    pipes,
    streamFunction,
    polling,
  ]
  const row = (label: string, of: (cost: MillionCost) => number): Row => [
    label,
    ...costs.map((cost) => of(cost) || undefined),
  ]
  return {
    header: [
      'USD a million',
      'by default',
      'with archive',
      'by the sweeper',
      'Pipes',
      'stream function',
      'polled',
    ],
    rows: [
      row('DynamoDB writes', ({ writes }) => writes),
      row('DynamoDB reads', ({ reads }) => reads),
      row('EventBridge', ({ events }) => events),
      row('Lambda and its log', ({ functions }) => functions),
      row('storage of 1 KB', ({ storage }) => storage),
      row('together', total),
    ],
  }
}

const STEP_NAMES: Readonly<Record<keyof Counts['steps'], string>> = {
  write: 'write the row and its index entry',
  relay: 'relay: read, send, mark, remove the index entry',
  relayToArchive: 'relay with an archive, which moves the index entry',
  sweep: 'sweeper instead of the relay: find, read, claim, send, mark',
  archive: 'archive: read, then delete the row and its index entry',
  redrive: 'redrive, before the sweeper sends the event',
  inbox: "a consumer's inbox: read, then write the event's record",
  inboxWithOrder: "the same with `order`, which adds the aggregate's position",
  emptySweep: 'an idle sweep: check the bus and the mapping, heartbeat, one Scan',
}

function steps(counts: Counts): CostTable {
  return {
    header: ['step', 'write units', 'read units', 'AWS calls'],
    rows: Object.entries(STEP_NAMES).map(([step, label]): Row => {
      const used = counts.steps[step as keyof Counts['steps']]
      return [label, used.writeUnits, used.readUnits, totalCalls(used)]
    }),
  }
}

/** Writes a table as Markdown. From 100 up, a figure has three significant digits. */
export function markdown({ header, rows }: CostTable): string {
  const isMoney = (label: string): boolean => `${header[0]} ${label}`.includes('USD')
  const text = (value: number | undefined, label: string): string => {
    if (value === undefined) return ''
    if (value >= 100) return Number(value.toPrecision(3)).toLocaleString('en-US')
    return isMoney(label) ? value.toFixed(2) : `${Number(value.toFixed(2))}`
  }
  const body = rows.map(([label, ...cells]) => [label, ...cells.map((cell) => text(cell, label))])
  return [header, header.map(() => '---'), ...body].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}
