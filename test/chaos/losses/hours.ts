// Every run of the hourly check is judged, and so are its alarms.
//
// Each consumer loses two events in a busy queue. Two runs overlap after the first loss, and the run after the second loss
// is killed. The alarm must then last through a deployment, the repair of three consumers, and a day's pause of the fourth.
// In three healthy hours at the end, old events still wait in busy queues, and no alarm may ring.

import {
  DeleteFunctionConcurrencyCommand,
  LambdaClient,
  PutFunctionConcurrencyCommand,
} from '@aws-sdk/client-lambda'
import { ConnectionReset, type Interceptor, type LocalCloud } from 'serverless-outbox/local'
import type { RunSummary } from '../../../cli/verifier/run-summary.js'
import { HOUR, MINUTE } from '../../../local/cloud/time/clock.js'
import { type Answer, CONSUMERS, type ConsumerName } from '../protocol.js'
import { FUNCTIONS } from '../stack.js'
import { ADDED, addHourlyRelease, locate, RARE_SWEEPS } from './consumers.js'
import { type ExpectedRuns, HourlyChecks } from './hourly-checks.js'
import { CHECK_MINUTES, collectRuns, readCheckAlarms, readMissing } from './scheduled-check.js'
import type { LossesSystem } from './system.js'
import { type Groups, Traffic } from './traffic.js'

/** An event that is lost this long before a run is read by that run, but is too young for its age to prove the loss. */
const LOSS_MINUTES = 25
const REPAIRED_LAST: ConsumerName = 'Fifo'
const PAUSED: readonly ConsumerName[] = [REPAIRED_LAST, 'Hold']
const PAUSE_HOURS = 24

type HealthySteps = Partial<Record<'begin' | 'during' | 'end', () => Promise<unknown>>>

export class Hours {
  readonly #system: LossesSystem
  readonly #cloud: LocalCloud
  readonly #log: (line: string) => void
  readonly #traffic: Traffic
  readonly #checks: HourlyChecks
  /** The check's runs that have not been judged yet. */
  readonly #runs: RunSummary[] = []
  /** When the schedule starts the next run. */
  #checkAt: number
  #isBusy = false

  constructor(system: LossesSystem, log: (line: string) => void) {
    this.#system = system
    this.#cloud = system.chaos.cloud
    this.#log = log
    this.#traffic = new Traffic(system)
    this.#checks = new HourlyChecks(system.checks)
    // By then, the earlier resends no longer keep `verify` from judging by age.
    this.#checkAt = (Math.ceil(this.#cloud.clock.now() / HOUR) + 2) * HOUR
  }

  async run(groups: Groups): Promise<void> {
    await this.#begin()
    await this.#passTimeTo(LOSS_MINUTES)
    this.#isBusy = true
    await this.#lose('overlapped', groups)
    await this.#overlapTwoRuns()
    await this.#retryDuringRun()
    await this.#lose('killed', groups)
    await this.#killRun()
    await this.#deployDuringRun()
    for (const name of CONSUMERS) if (name !== REPAIRED_LAST) await this.#repair(name)
    await this.#traffic.stop()
    this.#isBusy = false
    await this.#pauseForDay()
    await this.#repair(REPAIRED_LAST)
    await this.#judgeHour('After the last repair')
    await this.#runHealthyHour('retries and a backlog', {
      begin: () => this.#traffic.blockAggregate(CONSUMERS),
    })
    let answer: Answer = 'reject'
    await this.#runHealthyHour('a redrive', {
      begin: () => this.#traffic.write('rejected', () => answer),
      during: async () => {
        await this.#passTimeTo(8)
        answer = 'fail'
        await this.#redrive()
      },
    })
    await this.#runHealthyHour('a throttled consumer and a new one', {
      begin: () => this.#setThrottled(true),
      during: () => this.#addConsumer(),
      end: () => this.#setThrottled(false),
    })
  }

  async #runHealthyHour(what: string, { begin, during, end }: HealthySteps): Promise<void> {
    this.#log(`losses, a healthy hour with ${what}`)
    // The events begin to wait before this run, and are old at the next one.
    await this.#passTimeTo(3)
    await begin?.()
    this.#isBusy = true
    await this.#judgeHour(`Before the hour with ${what}`)
    await during?.()
    await this.#judgeHour(`In the hour with ${what}`)
    await end?.()
    await this.#traffic.stop()
    this.#isBusy = false
  }

  async #redrive(): Promise<void> {
    for (const name of CONSUMERS)
      await this.#system.runFix('In a healthy hour', `redrive --consumer ${name} --all`, () =>
        this.#traffic.writeNext(),
      )
  }

  async #addConsumer(): Promise<void> {
    await this.#traffic.writeNext()
    await this.#system.chaos.deploy(addHourlyRelease(2, { hasAdded: true }), undefined, RARE_SWEEPS)
    this.#traffic.addConsumer(ADDED)
    // A new rule or subscriber can miss its first events, which would be a real loss.
    await this.#cloud.clock.advance('2m')
  }

  async #setThrottled(isThrottled: boolean): Promise<void> {
    const lambda = new LambdaClient(this.#cloud.clientConfig)
    const FunctionName = this.#cloud.physicalId(locate('Standard').handler)
    await (isThrottled
      ? lambda.send(new PutFunctionConcurrencyCommand({ FunctionName, ReservedConcurrentExecutions: 0 }))
      : lambda.send(new DeleteFunctionConcurrencyCommand({ FunctionName }))
    ).finally(() => lambda.destroy())
  }

  async #begin(): Promise<void> {
    await this.#system.chaos.deploy(addHourlyRelease(1), undefined, RARE_SWEEPS)
    await this.#passTimeTo(50)
    collectRuns(this.#cloud, this.#runs)
    await this.#judgeHour('In the first hour')
  }

  async #lose(prefix: string, groups: Groups): Promise<void> {
    await this.#passTimeTo(LOSS_MINUTES)
    const at = this.#cloud.clock.now()
    this.#checks.addLosses(await this.#traffic.loseEvents(prefix, groups), at)
  }

  /** A second run starts when the scheduled one is about to save, and overtakes it. */
  async #overlapTwoRuns(): Promise<void> {
    this.#log('losses, two hourly runs at once')
    this.#interceptNextSave(async (call, next) => {
      await call.idle(() => this.#cloud.invoke(FUNCTIONS.verifier, {}))
      return next()
    })
    await this.#judgeHour('With two runs at once', [true, false])
  }

  /** Behind such a retry, the loss of `Hold` would take the retry window to show. */
  async #retryDuringRun(): Promise<void> {
    await this.#passTimeTo(16)
    const failing = CONSUMERS.filter((name) => name !== 'Hold')
    await this.#traffic.blockAggregate(failing, this.#checkAt + CHECK_MINUTES * MINUTE)
    await this.#judgeHour('In the hour with retries')
  }

  async #killRun(): Promise<void> {
    this.#log('losses, an hourly run that is killed')
    this.#interceptNextSave(async ({ caller }) => {
      await this.#cloud.kill(FUNCTIONS.verifier, caller.environmentId)
      throw new ConnectionReset()
    })
    await this.#judgeHour('With a killed run', [])
  }

  /** The run starts when the first stack is deployed, and the second one is not finished. */
  async #deployDuringRun(): Promise<void> {
    this.#log('losses, an hourly run during a deployment')
    await this.#passTimeTo(4)
    const handler = this.#cloud.logicalId(locate('Hold').handler)
    await this.#system.chaos.deploy(
      addHourlyRelease(2),
      async ({ logicalId }) => {
        if (logicalId === handler) await this.#judgeHour('During the deployment')
      },
      RARE_SWEEPS,
    )
  }

  /** Events wait for a consumer that still has its losses, and for one that has none. */
  async #pauseForDay(): Promise<void> {
    this.#log(`losses, ${PAUSED.join(' and ')} are paused for a day`)
    for (const name of PAUSED) await this.#system.runFix('Before the pause', `pause --consumer ${name}`)
    for (let hour = 1; hour <= PAUSE_HOURS; hour += 1) {
      if (hour % 6 === 1) await this.#traffic.write('paused')
      await this.#judgeHour(`In hour ${hour} of the pause`)
    }
    await this.#passTimeTo(1)
    for (const name of PAUSED) await this.#system.runFix('After the pause', `resume --consumer ${name}`)
    await this.#judgeHour('After the pause')
  }

  async #repair(name: ConsumerName): Promise<void> {
    await this.#system.runFix(
      'After the hourly alarm',
      `verify --since 36h --until 5m --consumer ${name} --resend`,
      async () => this.#isBusy && this.#traffic.writeNext(),
    )
    this.#checks.markRepaired(name)
  }

  async #judgeHour(when: string, expected?: ExpectedRuns): Promise<void> {
    const cloud = this.#cloud
    await this.#passTimeTo(-CHECK_MINUTES)
    const [missing, alarms] = await Promise.all([readMissing(cloud), readCheckAlarms(cloud)])
    this.#checks.judgeHour(
      when,
      { at: cloud.clock.now(), runs: this.#runs.splice(0), missing, alarms },
      expected,
    )
    this.#checkAt += HOUR
  }

  #passTimeTo(minutesBefore: number): Promise<void> {
    const { clock } = this.#cloud
    const time = this.#checkAt - minutesBefore * MINUTE
    return this.#isBusy ? this.#traffic.runUntil(time) : clock.advance(time - clock.now())
  }

  /** The checkpoint is the only item that the check writes. */
  #interceptNextSave(interceptor: Interceptor): void {
    const verifier = this.#cloud.logicalId(FUNCTIONS.verifier)
    const remove = this.#cloud.intercept((call, next, signal) => {
      if (call.caller.name !== verifier || call.operation !== 'PutItem') return next()
      remove()
      return interceptor(call, next, signal)
    })
  }
}
