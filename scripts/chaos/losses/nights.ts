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
import { readAlarms } from '../changes/alarms.js'
import { setConnected } from '../connection.js'
import { pathsOf } from '../consumers.js'
import { type Answer, byConsumer, CONSUMERS, type ConsumerName } from '../protocol.js'
import { FUNCTIONS } from '../stack.js'
import { NIGHTLY_ALARMS } from './checks.js'
import { ADDED, addNightlyRelease, nightlyProps } from './consumers.js'
import type { LossesSystem, VerifyOptions } from './system.js'
import { Traffic } from './traffic.js'

/** By then, the resends before the nights no longer keep `verify` from judging by age. */
const FIRST_CHECK_MINUTES = 120
/** An event of this age would be called missing, if `verify` overlooked why it waits. */
const OLD_MINUTES = 56
/** Long enough for a run of the check, and for the alarms to follow. */
const CHECK_MINUTES = 7

type Groups = readonly (readonly ConsumerName[])[]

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

  /** @param groups the consumers of a group lose the same event */
  async run(groups: Groups): Promise<void> {
    await this.#deploy({ hasAdded: false })
    this.#collectRuns()
    await this.#runHealthyNight('retries and a backlog', () => this.#blockAggregate(CONSUMERS))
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
    const lost = byConsumer((): string[] => [])
    for (const [index, group] of groups.entries()) {
      const eventId = await this.#loseEvent(`lost-${index}`, group)
      for (const name of group) lost[name].push(eventId)
    }
    await this.#runTrafficTo(16)
    // Behind such a retry, the loss of `Hold` would take the retry window to show.
    await this.#blockAggregate(CONSUMERS.filter((name) => name !== 'Hold'))
    if (await this.#awaitScheduledCheck(when, CONSUMERS.length))
      system.checks.result.byAlarm += CONSUMERS.length

    // The operator does what the alarm says.
    const options: VerifyOptions = { since: '144h', meanwhile: () => traffic.writeNext() }
    await traffic.writeNext()
    await system.verify(when, lost, options)
    await system.resend(when, options)
    await traffic.runUntil(this.#cloud.clock.now() + 2 * MINUTE)
    await Promise.all([this.#cloud.invoke(FUNCTIONS.verifier, {}), this.#awaitCheck('After the resend', 0)])
    await traffic.stop()
  }

  /** One event keeps failing. The next two wait behind it, if the consumer keeps the order. */
  async #blockAggregate(failing: readonly string[]): Promise<void> {
    const aggregateId = 'blocked'
    await this.#traffic.write(aggregateId, (name) => (failing.includes(name) ? 'fail' : 'ok'))
    for (let later = 0; later < 2; later += 1) await this.#traffic.write(aggregateId)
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

  /** Returns the lost event's ID. The aggregate's next event arrives, so `Hold` holds that one. */
  async #loseEvent(aggregateId: string, consumers: readonly ConsumerName[]): Promise<string> {
    const cloud = this.#cloud
    await this.#traffic.writeNext()
    await cloud.clock.advance('10s')
    for (const name of consumers) await setConnected(cloud, name, false)
    await cloud.clock.advance('1m')
    const eventId = await this.#traffic.write(aggregateId)
    await this.#system.awaitPublication()
    for (const name of consumers) await setConnected(cloud, name, true, 'LATEST')
    await cloud.clock.advance('1m')
    await this.#traffic.write(aggregateId)
    return eventId
  }

  async #awaitScheduledCheck(when: string, lost: number): Promise<boolean> {
    await this.#runTrafficTo(0.5)
    return this.#awaitCheck(when, lost)
  }

  /** Returns whether the check's result and its alarms were right. */
  async #awaitCheck(when: string, lost: number): Promise<boolean> {
    await this.#traffic.runUntil(this.#cloud.clock.now() + CHECK_MINUTES * MINUTE)
    const sections = Object.values(NIGHTLY_ALARMS)
    const alarms = await readAlarms(this.#cloud, sections)
    if (alarms.length !== sections.length) throw new Error('The stack lacks an alarm of the nightly check')
    const ringing = alarms.filter(({ isRinging }) => isRinging).map(({ section }) => section)
    return this.#system.checks.checkedNightly(when, lost, this.#runs.splice(0), ringing)
  }

  /** A scheduled run returns its summary to nobody, but also logs it. */
  #collectRuns(): void {
    const verifier = this.#cloud.physicalId(FUNCTIONS.verifier)
    this.#cloud.listen({
      onLogLine: ({ functionName, line }) => {
        const summary = functionName === verifier && /\{"events":.*\}/.exec(line)?.[0]
        if (summary) this.#runs.push(JSON.parse(summary))
      },
    })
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
    const FunctionName = this.#cloud.physicalId(pathsOf(name).handler)
    await (isThrottled
      ? lambda.send(new PutFunctionConcurrencyCommand({ FunctionName, ReservedConcurrentExecutions: 0 }))
      : lambda.send(new DeleteFunctionConcurrencyCommand({ FunctionName }))
    ).finally(() => lambda.destroy())
  }
}
