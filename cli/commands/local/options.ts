import type { Fault } from '../../../local/cloud/index.js'

export type Pairs = Readonly<Record<string, string>>

export interface LocalOptions {
  readonly assembly: string
  readonly stack?: readonly string[]
  readonly region?: string
  readonly fault: readonly Fault[]
  readonly seed?: number
  readonly consolePort: number
  /** False with `--no-console`. */
  readonly console: boolean
  readonly json?: true
  readonly watch?: true
  readonly context?: Pairs
  readonly standIn?: Pairs
  readonly as?: string
  readonly checkCalls?: true
  readonly iam?: true
  readonly lambdaAuthorizers?: true
}
