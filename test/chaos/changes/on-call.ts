import {
  DeleteFunctionConcurrencyCommand,
  GetFunctionConcurrencyCommand,
  LambdaClient,
} from '@aws-sdk/client-lambda'
import { PurgeQueueCommand, SQSClient } from '@aws-sdk/client-sqs'
import type { LocalCloud } from 'serverless-outbox/local'
import type { Diagnosis } from '../../../cli/commands/doctor/doctor.js'
import { hasSubscribers, setConnected } from '../connection.js'
import { pathsOf } from '../consumers.js'
import type { ConsumerName } from '../protocol.js'
import { runOutbox } from '../run-outbox.js'
import type { Notification } from './alarms.js'
import type { Signs } from './checks.js'

/** A command in a finding's advice that changes something. */
const FIX = /`(?:npx )?outbox ((?:resume|recover|redrive)\b[^`]*)`/

/** Values of `consumer-stalled`. */
const CAUSE = { stuck: 3, disconnected: 4 } as const

/** The replays that `verify --resend` prints for earlier events, which it does not send itself. */
export function printedReplays(printed: readonly string[]): string[] {
  return printed.flatMap((line) => /^ +(outbox replay .*) --dry-run$/.exec(line)?.[1] ?? [])
}

export interface OnCallOptions {
  /** The construct ID that a consumer has now. */
  readonly idOf: (consumer: ConsumerName) => string
  /** Which of the run's consumers has this name now. */
  readonly consumerNamed: (consumerName: string) => ConsumerName | undefined
  /** The name of the consumer that a former queue or bucket belonged to, as it is now. */
  readonly heirOf: (resource: string) => string | undefined
  readonly repairDependency: (consumer: ConsumerName) => void
  readonly log: (line: string) => void
}

/** The run's operator. They know the consumers' names, and do only what the manual, an alarm or a command says. */
export class OnCall {
  /** How many commands they ran to fix something. */
  fixes = 0
  /** The latest result of `doctor`. */
  doctor: Signs['doctor']
  readonly #cloud: LocalCloud
  readonly #options: OnCallOptions
  /** When each alarm that they have reacted to began to ring. */
  readonly #seen = new Map<string, number>()
  /** The commands that `doctor` last gave. */
  #advice: readonly string[] = []

  constructor(cloud: LocalCloud, options: OnCallOptions) {
    this.#cloud = cloud
    this.#options = options
  }

  /** Runs `doctor`, but does not act on it yet. */
  async examine(): Promise<void> {
    const { code, lines } = await runOutbox(this.#cloud, 'doctor --json')
    const { findings }: Diagnosis = JSON.parse(lines.join('\n'))
    const problems = findings.filter(({ result }) => result === 'problem')
    this.doctor = { code, problems: problems.map(({ what, mend }) => `${what} → ${mend}`) }
    this.#advice = problems.flatMap(({ mend = '' }) => FIX.exec(mend)?.[1] ?? [])
  }

  /**
   * A new rule or subscriber can miss its first events, and the hourly check may not count those as owed. They check only this consumer and this
   * deployment, so that `verify` cannot hide a repair of the runbook that fails.
   *
   * @param since when the deployment began, in ISO 8601
   */
  async verify(consumerName: string, since: string): Promise<void> {
    const printed = await this.#fix(`verify --resend --consumer ${consumerName} --since ${since}`)
    for (const replay of printedReplays(printed)) await this.#fix(replay)
  }

  /** An alarm notifies only when it begins to ring. After that, they go on until `doctor` gives no more commands. */
  async react(ringing: readonly Notification[]): Promise<void> {
    const news = ringing.filter(({ name, since }) => this.#seen.get(name) !== since)
    if (news.length === 0 && this.#advice.length === 0) return
    for (const alarm of news) {
      this.#seen.set(alarm.name, alarm.since)
      await this.#followRunbook(alarm)
    }
    await this.examine()
    if (this.doctor?.problems.some((problem) => problem.endsWith('#relay-failures')))
      await this.#purgeRelayFailures()
    for (const advice of this.#advice) {
      // `doctor` does not guess which consumer took whose place if a deployment replaced several.
      const heir = this.#options.heirOf(/--from (\S+)/.exec(advice)?.[1] ?? '')
      await this.#fix(advice.replace('<consumer>', heir ?? '$&'))
    }
  }

  /** The steps of docs/operations.md that `doctor` gives no command for. */
  async #followRunbook({ section, consumerName = '', value }: Notification): Promise<void> {
    const consumer = this.#options.consumerNamed(consumerName)
    if (consumer === undefined) return
    if (section === 'consumer-failing') this.#options.repairDependency(consumer)
    if (section === 'consumer-undelivered') await this.#fix(`recover ${consumerName}`)
    if (section === 'subscriber-backlog') await this.#reconnect(consumer, consumerName)
    if (section !== 'consumer-stalled') return
    if (value === CAUSE.disconnected) await this.#reconnect(consumer, consumerName)
    // For a stuck aggregate, the runbook first asks whether the missing event is failing.
    else if (value === CAUSE.stuck) this.#options.repairDependency(consumer)
    else await this.#unblock(consumer)
  }

  async #reconnect(consumer: ConsumerName, consumerName: string): Promise<void> {
    await setConnected(this.#cloud, this.#options.idOf(consumer), true)
    this.#fixed(`the command that reconnects ${consumerName}`)
    // A subscriber catches up by itself.
    if (hasSubscribers(this.#cloud)) return
    await this.#cloud.clock.advance('1m')
    await this.#fix(`replay --since 2h --to ${consumerName}`)
  }

  async #purgeRelayFailures(): Promise<void> {
    const client = new SQSClient(this.#cloud.clientConfig)
    const QueueUrl = this.#cloud.physicalId('Chaos/Outbox/RelayFailureQueue')
    await client.send(new PurgeQueueCommand({ QueueUrl })).finally(() => client.destroy())
    this.#fixed('aws sqs purge-queue for the relay failures')
  }

  async #unblock(consumer: ConsumerName): Promise<void> {
    const client = new LambdaClient(this.#cloud.clientConfig)
    const input = { FunctionName: this.#cloud.physicalId(pathsOf(consumer).handler) }
    try {
      const { ReservedConcurrentExecutions } = await client.send(new GetFunctionConcurrencyCommand(input))
      if (ReservedConcurrentExecutions !== 0) return
      await client.send(new DeleteFunctionConcurrencyCommand(input))
      this.#fixed(`aws lambda delete-function-concurrency for ${consumer}`)
    } finally {
      client.destroy()
    }
  }

  /** Returns what the command printed. */
  async #fix(command: string): Promise<readonly string[]> {
    const { code, lines } = await runOutbox(this.#cloud, `${command} --yes`)
    this.#fixed(
      `outbox ${command.replace(/^outbox /, '')}${code === 0 ? '' : `, which exits ${code}: ${lines.at(-1)}`}`,
    )
    return lines
  }

  #fixed(what: string): void {
    this.fixes += 1
    this.#options.log(`  the operator runs ${what}`)
  }
}
