import { Duration } from 'aws-cdk-lib'
import { PRICE } from './money/prices.js'
import { type BacklogResult, MEGABYTES, runBacklog } from './rate-limit/backlog.js'
import { deployConsumer } from './rate-limit/deployment.js'
import { type BenchRun, type Figure, figure } from './shared/benchmark.js'

interface Case {
  readonly name: string
  /** The provider allows this many calls in `seconds`. */
  readonly events: number
  readonly seconds: number
  /** The function's timeout, in seconds. */
  readonly timeout: number
  /** The sleeping handler's batch, which must fit into that timeout. */
  readonly sleepingBatchSize: number
  readonly backlog: number
}

const SLOWEST: Case = {
  name: '1 a minute',
  events: 1,
  seconds: 60,
  timeout: 315,
  sleepingBatchSize: 1,
  backlog: 500,
}
const CASES: readonly Case[] = [
  SLOWEST,
  ...[2, 14, 100].map((events) => ({
    name: `${events} a second`,
    events,
    seconds: 1,
    timeout: 30,
    sleepingBatchSize: 10,
    backlog: Math.max(1_000, events * 100),
  })),
]

interface HardCase extends Omit<Case, 'seconds' | 'sleepingBatchSize'> {
  /** In seconds. The provider takes that long to answer. @default - none, and it answers in `QUICK.answer` */
  readonly handlerTime?: number
  readonly cpu?: number
  readonly batchSize?: number
}

/** Milliseconds. */
const QUICK = { answer: 200, cpu: 0 } as const
const HARD_CASES: readonly HardCase[] = [
  { name: 'small function', events: 14, timeout: 30, backlog: 3_000, cpu: 40 },
  { name: 'answers in 3 s', events: 14, timeout: 30, backlog: 3_000, handlerTime: 3 },
  { name: 'answers in 30 s', events: 2, timeout: 190, backlog: 3_000, handlerTime: 30 },
  {
    name: 'answers in 30 s, no batches',
    events: 2,
    timeout: 190,
    backlog: 3_000,
    handlerTime: 30,
    batchSize: 1,
  },
]
const TINY_BACKLOG = 20
/** The lowest `maxConcurrency`. The sleeping handler gets it, and runs one event at a time. */
const SLEEPING_INVOCATIONS = 2
const GIGABYTES = MEGABYTES / 1_024
const MONTH_SECONDS = 30 * 24 * 3_600

/** Measures the share of the rate that a `RateLimit` reaches, and its bill, in exact time. */
export async function rateLimit(run: BenchRun): Promise<readonly Figure[]> {
  return [...(await compareWithSleeping(run)), ...(await measureHardCases(run))]
}

async function measureHardCases({ log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  const figures: Figure[] = []
  for (const { name, events, timeout, handlerTime, cpu = QUICK.cpu, batchSize, ...one } of HARD_CASES) {
    const backlog = isTiny ? TINY_BACKLOG : one.backlog
    log(`Handling ${backlog} events at ${events} a second: ${name} …`)
    const limit = {
      events,
      per: Duration.seconds(1),
      handlerTime: handlerTime === undefined ? undefined : Duration.seconds(handlerTime),
    }
    const deployment = deployConsumer({ timeout: Duration.seconds(timeout), limit, batchSize })
    const answer = limit.handlerTime?.toMilliseconds() ?? QUICK.answer
    const result = await runBacklog(deployment, { backlog, answer, cpu })
    figures.push(
      figure(`${name}: share of the rate`, (100 * backlog) / events / result.seconds, '%'),
      figure(`${name}: a million events`, (costOf(result) * 1e6) / backlog, 'USD'),
    )
  }
  return figures
}

/** The alternative to a `RateLimit` is a handler that sleeps before each call. */
async function compareWithSleeping({ log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  const figures: Figure[] = []
  for (const one of CASES) {
    const { name, events, seconds, sleepingBatchSize } = one
    const timeout = Duration.seconds(one.timeout)
    const backlog = isTiny ? TINY_BACKLOG : one.backlog
    log(`Handling ${backlog} events at ${name}, with a RateLimit and with a sleeping handler …`)
    const limited = await runBacklog(
      deployConsumer({ timeout, limit: { events, per: Duration.seconds(seconds) } }),
      { ...QUICK, backlog },
    )
    const sleeping = await runBacklog(
      deployConsumer({ timeout, batchSize: sleepingBatchSize, maxConcurrency: SLEEPING_INVOCATIONS }),
      { ...QUICK, backlog, sleep: (SLEEPING_INVOCATIONS * seconds * 1_000) / events },
    )
    if (
      limited.starts.some((start, index) => start - (limited.starts[index - events] ?? 0) < seconds * 1_000)
    )
      throw new Error(`The RateLimit started more handlers than ${name}`)
    const shareOf = ({ seconds: took }: BacklogResult): number => (100 * backlog * seconds) / events / took
    figures.push(
      figure(`${name}: share of the rate`, shareOf(limited), '%'),
      figure(`${name}: share of the rate, sleeping`, shareOf(sleeping), '%'),
      figure(`${name}: rate / sleeping`, sleeping.seconds / limited.seconds, '×'),
      figure(`${name}: billed time / sleeping`, limited.billedSeconds / sleeping.billedSeconds, '×'),
      one === SLOWEST
        ? figure(`${name}: a month of backlog`, (costOf(limited) * MONTH_SECONDS) / limited.seconds, 'USD')
        : figure(`${name}: a million events`, (costOf(limited) * 1e6) / backlog, 'USD'),
    )
  }
  return figures
}

/** The USD for Lambda and for the limit's table. */
function costOf({ billedSeconds, invocations, turnWrites }: BacklogResult): number {
  return (
    billedSeconds * GIGABYTES * PRICE.gigabyteSecond +
    invocations * PRICE.invocation +
    turnWrites * PRICE.writeUnit
  )
}
