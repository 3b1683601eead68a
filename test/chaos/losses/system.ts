import type { Verification } from '../../../cli/commands/verify/verification.js'
import { Operator } from '../../../scripts/demo/operator.js'
import { WriterClients } from '../clients.js'
import { answerHandler } from '../consumers.js'
import { type Answer, byConsumer, CONSUMERS, type ConsumerName, type PlannedWrite } from '../protocol.js'
import { runOutbox } from '../run-outbox.js'
import type { ChaosCloud } from '../stack.js'
import type { Deliveries, LossChecks } from './checks.js'
import { locate } from './consumers.js'

const MAX_WAIT_MINUTES = 60

export interface VerifyOptions {
  readonly since?: string
  /** Called whenever the command waits. */
  readonly meanwhile?: () => Promise<unknown>
}

/** The running stack of the losses' part: writes its events, steers its handlers, and runs commands against it. */
export class LossesSystem {
  readonly chaos: ChaosCloud
  readonly checks: LossChecks
  /** The events that must take effect, in the order of their commits. */
  readonly owed: Record<ConsumerName, string[]> = byConsumer(() => [])
  answer: (eventId: string, consumer: string) => Answer = () => 'ok'
  readonly #clients: WriterClients
  readonly #console: Operator

  constructor(chaos: ChaosCloud, checks: LossChecks) {
    this.chaos = chaos
    this.checks = checks
    this.#clients = new WriterClients(chaos.cloud)
    this.#console = new Operator(chaos.cloud, chaos.outputs)
    for (const name of CONSUMERS) this.steerHandler(name)
  }

  /** Makes the consumer's handler follow `answer`. */
  steerHandler(name: string): void {
    const { cloud } = this.chaos
    cloud.intercept(answerHandler(cloud.logicalId(locate(name).handler), (id) => this.answer(id, name)))
  }

  /** Returns the events' IDs. */
  async write(writes: readonly PlannedWrite[], receivers: readonly ConsumerName[]): Promise<string[]> {
    const { answers } = this.#clients
    const before = answers.size
    await this.#clients.write(writes)
    const eventIds = [...answers.values()].slice(before).flatMap(([first = []]) => first)
    for (const name of receivers) this.owed[name].push(...eventIds)
    return eventIds
  }

  async verify(
    when: string,
    lost: Deliveries,
    { since = '24h', meanwhile }: VerifyOptions = {},
  ): Promise<Verification> {
    const command = `verify --since ${since} --json`
    const { code, lines, stdout } = await runOutbox(this.chaos.cloud, command, meanwhile)
    if (stdout === '') throw new Error(`${when}, verify exited with ${code}: ${lines.at(-1)}`)
    const verification: Verification = JSON.parse(stdout)
    this.checks.verified(when, lost, code, verification)
    return verification
  }

  async resend(when: string, { since = '24h', meanwhile }: VerifyOptions = {}): Promise<void> {
    await this.runFix(when, `verify --since ${since} --resend`, meanwhile)
  }

  async runFix(when: string, command: string, meanwhile?: VerifyOptions['meanwhile']): Promise<void> {
    const { code, lines } = await runOutbox(this.chaos.cloud, `${command} --yes`, meanwhile)
    if (code !== 0) this.checks.problems.push(`${when}, ${command} exited with ${code}: ${lines.at(-1)}`)
  }

  readDepth(name: string): Promise<number> {
    return this.#console.depth(this.chaos.cloud.physicalId(locate(name).queue))
  }

  async awaitPublication(): Promise<void> {
    await this.#until('The events were not published', async () => !(await this.#console.hasPendingRow()))
  }

  async drain(consumers: readonly ConsumerName[]): Promise<void> {
    await this.#until('The queues did not drain', async () => {
      const depths = await Promise.all(consumers.map((name) => this.readDepth(name)))
      return depths.every((depth) => depth === 0)
    })
  }

  close(): void {
    this.#console.close()
  }

  async #until(problem: string, isDone: () => Promise<boolean>): Promise<void> {
    for (let minute = 0; minute < MAX_WAIT_MINUTES; minute += 1) {
      await this.chaos.cloud.clock.advance('1m')
      if (await isDone()) return
    }
    this.checks.problems.push(`${problem} in ${MAX_WAIT_MINUTES} min`)
  }
}
