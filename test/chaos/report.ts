import type { ChangesReport, ChangesResult } from './changes/checks.js'
import type { ConsumerResult, HandlersReport } from './handlers/checks.js'
import type { PaymentObservations } from './handlers/payments.js'
import type { LossesReport, LossesResult } from './losses/checks.js'
import type { OutboxReport, OutboxResult } from './outbox/checks.js'
import { HANDLERS } from './protocol.js'

/** A part that did not run has no report. */
export interface Reports {
  readonly outbox?: OutboxReport
  readonly handlers?: HandlersReport
  readonly changes?: ChangesReport
  readonly losses?: LossesReport
}

const OUTBOX_FIELDS: readonly (readonly [keyof OutboxResult, string])[] = [
  ['committed', 'events that were committed'],
  ['delivered', "events that reached a consumer's queue"],
  ['deadLettered', 'events with a notice in the dead-letter queue'],
  ['redriven', 'dead letters that arrived after the repair'],
  ['kills', 'times that a function was killed during a call'],
  ['repeats', 'requests that a client sent again with the same key'],
  ['notOnce', 'requests with a second effect, or with a different answer'],
  ['duplicates', 'extra copies that arrived'],
  ['duplicateBound', 'extra copies allowed, given what was in flight'],
  ['reordered', 'events that arrived after a later one of their aggregate'],
  ['phantom', 'events that arrived but were never committed'],
  ['altered', 'events that arrived with different bytes'],
  ['lost', 'committed events that neither arrived nor became dead letters'],
]

const CONSUMER_FIELDS: readonly (readonly [keyof ConsumerResult, string])[] = [
  ['handled', 'events that took effect'],
  ['dead', 'events that can never succeed, and are dead letters'],
  ['failed', 'tries that failed'],
  ['hung', 'tries that outlasted the timeout'],
  ['killed', 'times that the function crashed or was killed'],
  ['moved', 'dead letters that the keeper moved to S3'],
  ['redriven', 'dead letters that the command sent again'],
  ['repeats', 'extra effects, which only Outside may have'],
  ['reordered', 'effects out of order, checked for Fifo and Hold'],
  ['lost', 'committed events with neither an effect nor a dead letter'],
]

const PAYMENT_FIELDS: readonly (readonly [keyof PaymentObservations, string])[] = [
  ['charges', 'charges that Payments made, at most one for each order'],
  ['saved', 'payments that it saved, one for each order that is no dead letter'],
  ['events', 'events that it published, one for each payment'],
]

const CHANGES_FIELDS: readonly (readonly [keyof ChangesResult, string])[] = [
  ['committed', 'events that were committed while things changed'],
  ['deployments', 'deployments'],
  ['switchOffs', 'times that something was switched off and forgotten'],
  ['byAlarm', 'overdue deliveries that an alarm led to'],
  ['byDoctor', 'deliveries that were left behind, and that doctor named'],
  ['unnoticed', 'overdue deliveries that nothing led to'],
  ['falseAlarms', 'alarms without a cause'],
  ['fixes', 'commands that the operator was told to run'],
  ['unhandled', 'deliveries without an effect at the end'],
  ['underBothNames', 'events that ran once under each name, while a deployment renamed their consumer'],
  ['repeats', 'any other second effects'],
]

const LOSSES_FIELDS: readonly (readonly [keyof LossesResult, string])[] = [
  ['committed', 'events that were committed for verify to check'],
  ['traffic', 'further events that kept the queues busy'],
  ['hours', 'hours in which the hourly check and its alarms were right'],
  ['byHourlyAlarm', 'lost deliveries that the hourly check reported'],
  ['slowestMinutes', 'the longest time from such a loss until the run saw it reported'],
  ['waiting', 'deliveries that were only late, and that verify did not name'],
  ['lost', 'deliveries that the run lost on purpose'],
  ['overlooked', 'lost deliveries that verify did not name'],
  ['accused', 'other deliveries that it named'],
  ['notOnce', 'deliveries without exactly one effect after the resends'],
  ['conflicts', 'calls that conflicted with a transaction'],
  ['totalOffBy', 'the error of a total that every event changes'],
]

export function tableLines({ outbox, handlers, changes, losses }: Reports, seed: number): string[] {
  return [
    ...(outbox === undefined ? [] : fieldLines(OUTBOX_FIELDS, outbox.result)),
    ...(handlers === undefined ? [] : handlerLines(handlers.result)),
    ...(changes === undefined ? [] : fieldLines(CHANGES_FIELDS, changes.result)),
    ...(losses === undefined ? [] : fieldLines(LOSSES_FIELDS, losses.result)),
    '',
    `  To repeat the plan, run it with --seed ${seed} and the same other flags.`,
  ]
}

function fieldLines<Name extends string>(
  fields: readonly (readonly [Name, string])[],
  result: Readonly<Record<Name, number>>,
): string[] {
  return [
    '',
    ...fields.map(
      ([name, meaning]) => `  ${name.padEnd(15)}${String(result[name]).padStart(6)}   ${meaning}`,
    ),
  ]
}

function handlerLines({ consumers, payments }: HandlersReport['result']): string[] {
  const row = (name: string, cells: readonly (string | number)[]): string =>
    `  ${name.padEnd(11)}${cells.map((cell) => String(cell).padStart(10)).join('')}`
  return [
    '',
    row('', HANDLERS),
    ...CONSUMER_FIELDS.map(([name, meaning]) => {
      const cells = HANDLERS.map((consumer) => consumers[consumer][name])
      return `${row(name, cells)}   ${meaning}`
    }),
    ...fieldLines(PAYMENT_FIELDS, payments),
  ]
}
