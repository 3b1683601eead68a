// Four nights with the nightly check. On the first three, old events still wait in busy queues, and no alarm may ring.
// On the fourth, each consumer loses one event. Its queue has newer messages, so only the event's age can prove the loss.
//
// Traffic runs from about an hour before each check until the alarms have been read. The days in between are idle.

import {
  DeleteFunctionConcurrencyCommand,
  LambdaClient,
  PutFunctionConcurrencyCommand,
} from '@aws-sdk/client-lambda'
import type { LocalCloud } from 'serverless-outbox/local'
import type { RunSummary } from '../../../cli/verifier/run-summary.js'
import { DAY, MINUTE } from '../../../local/cloud/time/clock.js'
import { type Answer, CONSUMERS, type ConsumerName } from '../protocol.js'
import { FUNCTIONS } from '../stack.js'
import { ADDED, addNightlyRelease, locate, nightlyProps } from './consumers.js'
import { CHECK_MINUTES, collectRuns, readCheckAlarms } from './scheduled-check.js'
import type { LossesSystem, VerifyOptions } from './system.js'
import { type Groups, Traffic } from './traffic.js'

/** By then, the resends before the nights no longer keep `verify` from judging by age. */
const FIRST_CHECK_MINUTES = 120
/** An event of this age would be called missing, if `verify` overlooked why it waits. */
const OLD_MINUTES = 56

export class Nights {
  readonly #system: LossesSystem
  readonly #cloud: LocalCloud
  readonly #log: (line: string) => void
  readonly #traffic: Traffic
  /** When the schedule starts tonight's check. */
  #checkAt: number
  /** The check's runs that have not been judged yet. */
  readonly #runs: RunSummary[] = []

  constructor(system: LossesSystem, log: (line: string) => void) {
    this.#system = system
    this.#cloud = system.chaos.cloud
    this.#log = log
    this.#traffic = new Traffic(system)
    this.#checkAt = (Math.ceil(this.#cloud.clock.now() / MINUTE) + FIRST_CHECK_MINUTES) * MINUTE
  }

  async run(groups: Groups): Promise<void> {
    await this.#deploy({ hasAdded: false })
    collectRuns(this.#cloud, this.#runs)
    await this.#runHealthyNight('retries and a backlog', () => this.#traffic.blockAggregate(CONSUMERS))
    await this.#runHealthyNight(
      'a new consumer and a throttled one',
      async () => {
        await this.#setThrottled('Standard', true)
        await this.#traffic.writeNext()
        await this.#deploy({ hasAdded: true })
        this.#traffic.addConsumer(ADDED)
        // A new rule or subscriber can miss its first events, which would be a real loss.
        await this.#cloud.clock.advance('2m')
      },
      () => this.#setThrottled('Standard', false),
    )
    await this.#runHealthyNight('a redrive', () => this.#rejectAndRedrive(8, 'fail'))
    await this.#runNightWithLosses(groups)
  }

  async #runHealthyNight(what: string, begin: () => Promise<void>, end?: () => Promise<void>): Promise<void> {
    this.#log(`losses, a healthy night with ${what}`)
    await this.#skipTo(OLD_MINUTES)
    await begin()
    if (await this.#awaitScheduledCheck(`In the night with ${what}`, 0))
      this.#system.checks.result.quietNights += 1
    await end?.()
    await this.#traffic.stop()
    this.#checkAt += DAY
  }

  async #runNightWithLosses(groups: Groups): Promise<void> {
    const [system, traffic, when] = [this.#system, this.#traffic, 'In the night with losses']
    this.#log('losses, a night in which each consumer loses one event')
    await this.#skipTo(68)
    await this.#rejectAndRedrive(64, 'ok')
    const lost = await traffic.loseEvents('lost', groups)
    await this.#runTrafficTo(16)
    // Behind such a retry, the loss of `Hold` would take the retry window to show.
    await this.#traffic.blockAggregate(CONSUMERS.filter((name) => name !== 'Hold'))
    if (await this.#awaitScheduledCheck(when, CONSUMERS.length))
      system.checks.result.byAlarm += CONSUMERS.length

    // The operator covers the same range as the command in the check's log.
    const options: VerifyOptions = { since: '144h', meanwhile: () => traffic.writeNext() }
    // Without a new message in each queue, the counts would prove the loss, and `verify` would list the queued events too.
    await traffic.writeNext()
    await system.verify(when, lost, options)
    await system.resend(when, options)
    await traffic.runUntil(this.#cloud.clock.now() + 2 * MINUTE)
    await Promise.all([this.#cloud.invoke(FUNCTIONS.verifier, {}), this.#awaitCheck('After the resend', 0)])
    await traffic.stop()
  }

  /** An event becomes a dead letter now, and gets a new message this many minutes before the check. */
  async #rejectAndRedrive(minutesBefore: number, afterwards: Answer): Promise<void> {
    let answer: Answer = 'reject'
    await this.#traffic.write('rejected', (name) => (name === ADDED ? 'ok' : answer))
    await this.#runTrafficTo(minutesBefore)
    answer = afterwards
    for (const name of CONSUMERS)
      await this.#system.runFix('At night', `redrive --consumer ${name} --all`, () =>
        this.#traffic.writeNext(),
      )
  }

  async #awaitScheduledCheck(when: string, lost: number): Promise<boolean> {
    await this.#runTrafficTo(0.5)
    return this.#awaitCheck(when, lost)
  }

  /** Returns whether the check's result and its alarms were right. */
  async #awaitCheck(when: string, lost: number): Promise<boolean> {
    await this.#traffic.runUntil(this.#cloud.clock.now() + CHECK_MINUTES * MINUTE)
    const alarms = await readCheckAlarms(this.#cloud)
    const ringing = alarms.filter(({ isRinging }) => isRinging).map(({ section }) => section)
    return this.#system.checks.checkedNightly(when, lost, this.#runs.splice(0), ringing)
  }

  #skipTo(minutesBefore: number): Promise<void> {
    const { clock } = this.#cloud
    return clock.advance(this.#checkAt - minutesBefore * MINUTE - clock.now())
  }

  #runTrafficTo(minutesBefore: number): Promise<void> {
    return this.#traffic.runUntil(this.#checkAt - minutesBefore * MINUTE)
  }

  #deploy(release: { readonly hasAdded: boolean }): Promise<void> {
    return this.#system.chaos.deploy(addNightlyRelease(release), undefined, nightlyProps(this.#checkAt))
  }

  async #setThrottled(name: ConsumerName, isThrottled: boolean): Promise<void> {
    const lambda = new LambdaClient(this.#cloud.clientConfig)
    const FunctionName = this.#cloud.physicalId(locate(name).handler)
    await (isThrottled
      ? lambda.send(new PutFunctionConcurrencyCommand({ FunctionName, ReservedConcurrentExecutions: 0 }))
      : lambda.send(new DeleteFunctionConcurrencyCommand({ FunctionName }))
    ).finally(() => lambda.destroy())
  }
}
