import { isDenied } from '../../errors.js'
import { busName } from '../aws/outbox-buses.js'
import type { Deployment } from './deployment.js'
import { NESTED_STACK, nameOf, type Reach, readHistory, type StackHistory } from './stack-history.js'

/** The histories that were read so far. It reads one stack at a time, because CloudFormation throttles early. */
export class StackHistories {
  readonly histories: StackHistory[] = []
  /** By the stack's name. A stack is tried once, so every caller gets the same error. */
  readonly #failures: Map<string, unknown> = new Map()
  readonly #deployment: Deployment
  readonly #reach: Reach

  constructor(deployment: Deployment, reach: Reach) {
    this.#deployment = deployment
    this.#reach = reach
  }

  /** Also reads the stacks above and below it, as far as the role may. @throws the SDK's error */
  async read(stack: string): Promise<void> {
    if (this.histories.some(({ name }) => name === nameOf(stack))) return
    if (this.#failures.has(nameOf(stack))) throw this.#failures.get(nameOf(stack))
    const history = await readHistory(this.#deployment.clients, stack, this.#reach).catch(
      (error: unknown) => {
        this.#failures.set(nameOf(stack), error)
        throw error
      },
    )
    this.histories.push(history)
    for (const { type, physicalId } of history.resources)
      if (type === NESTED_STACK && physicalId) await this.read(physicalId).catch(ignoreDenial)
    if (history.id !== undefined) await this.readOwnerOf(history.id).catch(ignoreDenial)
  }

  /** Reads the stack that has this resource, if there is one. @throws the SDK's error */
  async readOwnerOf(physicalId: string): Promise<void> {
    if (this.has(physicalId)) return
    const stackId = await this.#deployment.owningStack(physicalId)
    if (stackId !== undefined) await this.read(nameOf(stackId))
  }

  has(id: string): boolean {
    return this.histories.some(({ resources }) =>
      resources.some(({ physicalId }) => plainId(physicalId) === id),
    )
  }

  isWithin(stack: string, outer: string): boolean {
    const { resources = [] } = this.histories.find(({ name }) => name === outer) ?? {}
    return (
      stack === outer ||
      resources.some(
        ({ type, physicalId }) => type === NESTED_STACK && this.isWithin(stack, nameOf(physicalId)),
      )
    )
  }
}

function ignoreDenial(error: unknown): void {
  if (!isDenied(error)) throw error
}

/** A rule's ID begins with its bus as the template gave it, which can be an ARN. */
export function plainId(physicalId: string): string {
  return busName(physicalId).replace(/^default\|/, '')
}
