import { ignoreDenials } from '../../denied-reads.js'
import { goOnIfDenied } from '../../errors.js'
import { normalizePhysicalId } from '../aws/outbox-buses.js'
import type { Deployment } from './deployment.js'
import { type HistoryOptions, NESTED_STACK, parseStackName, type StackHistory } from './stack-history.js'

/** Collects the histories of stacks. Reads one stack at a time, because CloudFormation throttles early. */
export class StackHistories {
  readonly histories: StackHistory[] = []
  readonly #deployment: Deployment
  readonly #historyOptions: HistoryOptions

  constructor(deployment: Deployment, historyOptions: HistoryOptions) {
    this.#deployment = deployment
    this.#historyOptions = historyOptions
  }

  /** Reads a stack, its parents and its nested stacks, as far as the role may. @throws the SDK's error */
  async read(stack: string): Promise<void> {
    if (this.histories.some(({ name }) => name === parseStackName(stack))) return
    const history = await this.#deployment.history(stack, this.#historyOptions)
    this.histories.push(history)
    for (const { type, physicalId } of history.resources)
      if (type === NESTED_STACK && physicalId)
        await ignoreDenials(() => this.read(physicalId)).catch(goOnIfDenied)
    const { id } = history
    if (id !== undefined) await ignoreDenials(() => this.readOwningStack(id)).catch(goOnIfDenied)
  }

  /** Reads the stack that has this resource, if there is one. @throws the SDK's error */
  async readOwningStack(physicalId: string): Promise<void> {
    if (this.has(physicalId)) return
    const stackId = await this.#deployment.owningStack(physicalId)
    if (stackId !== undefined) await this.read(parseStackName(stackId))
  }

  /** Whether a stack that was read has the resource with this physical ID. */
  has(id: string): boolean {
    return this.histories.some(({ resources }) =>
      resources.some(({ physicalId }) => normalizePhysicalId(physicalId) === id),
    )
  }

  /** Whether `stack` is `outer`, or is nested in it at any depth. */
  isWithin(stack: string, outer: string): boolean {
    const { resources = [] } = this.histories.find(({ name }) => name === outer) ?? {}
    return (
      stack === outer ||
      resources.some(
        ({ type, physicalId }) => type === NESTED_STACK && this.isWithin(stack, parseStackName(physicalId)),
      )
    )
  }
}
