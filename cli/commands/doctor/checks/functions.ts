import { ENVIRONMENT } from '../../../../lib/environment.js'
import { functionVariable } from '../../shared/aws/find-outbox.js'
import { type Datapoint, functionMetric, readMetrics, sumValues } from '../../shared/aws/metrics.js'
import type { OutboxFunctions } from '../../shared/deployment/deployment.js'
import { ageText } from '../../text.js'
import { type Answer, type Check, ok, problem, undoManualChange, unknown } from '../check.js'
import type { DoctorContext } from '../context.js'
import { suggestLogCommand } from '../log-command.js'
import { isSweeperPaused } from './pause.js'

const OF_ALL = ['name', 'tableName', 'partitionKey', 'sortKey', 'ttlAttribute'] as const
const OF_DELIVERY = ['eventBusArn', 'deadLetterQueueUrl', 'retentionSeconds'] as const
const NAMES = ['relay', 'sweeper', 'redrive'] as const

export const functionEnvironments: Check = {
  name: 'functions',
  run: async ({ functions, outbox }) => {
    const found = await functions()
    const absent = NAMES.filter((name) => found[name] === undefined)
    if (absent.length > 0)
      return problem(
        `Some of the outbox's functions are missing: ${absent.join(', ')}`,
        undoManualChange(outbox),
      )
    const differing = [
      ...OF_ALL.filter((name) => differs(found, NAMES, ENVIRONMENT[name])),
      ...OF_DELIVERY.filter((name) => differs(found, ['relay', 'sweeper'], ENVIRONMENT[name])),
    ].map((name) => ENVIRONMENT[name])
    return differing.length === 0
      ? ok('relay, sweeper and redrive have the same settings')
      : problem(
          `Relay, sweeper and redrive have different values for ${differing.join(', ')}`,
          undoManualChange(outbox),
        )
  },
}

function differs(
  functions: OutboxFunctions,
  names: readonly (keyof OutboxFunctions)[],
  of: Parameters<typeof functionVariable>[1],
): boolean {
  const values = names.flatMap((name) => {
    const fn = functions[name]
    return fn === undefined ? [] : [functionVariable(fn, of)]
  })
  return new Set(values).size > 1
}

const MINUTE_SECONDS = 60
/** The period in which sweeps count as recent. Minutes. */
const LOOK_BACK = 30
/** The longest gap to expect, because sweeps may be an hour apart. Minutes. */
export const LONGEST_INTERVAL = 65
/** The number of missed sweeps that counts as a problem. The alarm uses the same number. */
const LEFT_OUT = 5

/** Checks that sweeps really happen, because an enabled schedule can still lack its role or target. */
export const sweepSchedule: Check = {
  name: 'sweeps',
  run: async (context) => {
    const { clients, outbox, functions, clock } = context
    const { sweeperFunctionName, stack } = outbox
    if (await isSweeperPaused(context)) return []
    if (sweeperFunctionName === undefined) return unknown('The sweeper is not known', 'pass --stack <name>')
    const now = clock.now()
    const sweeps = await readSweeps(context)
    const reportSilence = async (what: string): Promise<Answer> => {
      const log = (await suggestLogCommand(clients, sweeperFunctionName)) ?? "read the sweeper's log"
      return problem(
        what,
        `${log}; docs/operations.md#no-heartbeat; is the schedule of stack ${stack} enabled?`,
      )
    }
    if (sweeps.length === 0) {
      const changedAt = Date.parse((await functions()).sweeper?.LastModified ?? '')
      return now - changedAt < LOOK_BACK * MINUTE_SECONDS * 1_000
        ? unknown('None yet: the sweeper was deployed a moment ago')
        : reportSilence(`None in the last ${LONGEST_INTERVAL} minutes: nothing is retried`)
    }
    const silence = now - Math.max(...sweeps.map(({ at }) => at))
    const interval = usualInterval(sweeps.map(({ at }) => at))
    const age = ageText(Math.round(silence / 1_000))
    // A data point's time is rounded down to the minute.
    if (interval !== undefined && silence > (LEFT_OUT + 1) * interval)
      return reportSilence(`None for ${age}. Before that, there was one every ${ageText(interval / 1_000)}`)
    const count = sumValues(sweeps.filter(({ at }) => at >= now - LOOK_BACK * MINUTE_SECONDS * 1_000))
    return ok(count === 0 ? `the last ${age} ago` : `${count} in the last ${LOOK_BACK} minutes`)
  },
}

/** The minutes in which the sweeper ran, newest first. There are none if the sweeper is not known. */
async function readSweeps({
  clients,
  clock,
  outbox: { sweeperFunctionName },
}: DoctorContext): Promise<Datapoint[]> {
  if (sweeperFunctionName === undefined) return []
  const span = { from: clock.now() - LONGEST_INTERVAL * MINUTE_SECONDS * 1_000, to: clock.now() }
  const { invocations } = await readMetrics(clients, span, {
    invocations: functionMetric(sweeperFunctionName, 'Invocations', 'Sum'),
  })
  return invocations.filter(({ value }) => value > 0)
}

/**
 * Estimates `sweeper.interval` in seconds, because operators may not read the schedule. After a single sweep, it is at
 * least the time since then. Without a sweep, the result is 0. @throws the SDK's error
 */
export async function estimateSweepInterval(context: DoctorContext): Promise<number> {
  const times = (await readSweeps(context)).map(({ at }) => at)
  const now = context.clock.now()
  return Math.round((usualInterval(times) ?? now - (times[0] ?? now)) / 1_000)
}

/** The usual time between sweeps, in milliseconds. Undefined if there were too few. */
function usualInterval(times: readonly number[]): number | undefined {
  const sorted = times.toSorted((one, other) => one - other)
  const gaps = sorted.slice(1).map((at, place) => at - (sorted[place] ?? at))
  return gaps.toSorted((one, other) => one - other)[Math.floor(gaps.length / 2)]
}
