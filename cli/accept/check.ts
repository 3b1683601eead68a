import type { Clock } from '../../lib/util/clock.js'
import type { CredentialProvider } from '../commands/shared/aws/credentials.js'

/** Where AWS is, in the form that every SDK client takes. The environment supplies whatever is left out. */
export interface ClientSettings {
  readonly region?: string
  readonly endpoint?: string
  readonly credentials?:
    | { readonly accessKeyId: string; readonly secretAccessKey: string }
    | CredentialProvider
}

/**
 * Everything a check may use. Nothing here says whether the stack is on AWS or in the local cloud. All checks of one
 * stack get the same object, and start at the same time.
 */
export interface CheckContext {
  /** Returns the run's client of that class. Its calls fail once the run is stopped. */
  readonly client: <Client extends SdkClient>(type: new (settings: ClientSettings) => Client) => Client
  /** Returns an output of the stack. @throws CannotRun if the stack does not have it */
  readonly output: (name: string) => string
  /** Its `sleep` rejects once the run is stopped. */
  readonly clock: Clock
  readonly signal: AbortSignal
}

export interface SdkClient {
  readonly middlewareStack: object
  readonly destroy: () => void
}

/** What a check found. */
export interface Finding {
  /** Compared with `expected` as text, so it must not contain anything that changes from run to run. */
  readonly actual: string
  /** Measurements and error messages for the report. They never affect the verdict. */
  readonly detail?: string
}

interface CheckDescription {
  /** Lower case with hyphens. Reports and docs refer to it, so it must not change. */
  readonly id: string
  /** The outbox only works if a requirement holds. An observation is an open question, and may have any result. */
  readonly kind: 'requirement' | 'observation'
  /** The assumption or open question that the check settles, in one sentence. */
  readonly assumption: string
  /** The code and pages that depend on it, as paths in the repository. */
  readonly dependents: readonly string[]
  /** The result in the local cloud. For a requirement, this is also the only correct result. */
  readonly expected: string
}

export interface Check extends CheckDescription {
  readonly run: (context: CheckContext) => Promise<Finding | string>
}

/**
 * A requirement ends as `pass` or `fail`, and an observation as `same` or `differs`. On AWS, `fail` and `differs` both
 * mean that AWS and the local cloud disagree. `not run` settles nothing, and `actual` then says why.
 */
export type Verdict = 'pass' | 'fail' | 'same' | 'differs' | 'not run'

export interface CheckResult extends CheckDescription, Finding {
  readonly verdict: Verdict
  /** How long the check took, by the context's clock. */
  readonly seconds: number
}

/** Thrown by a check when something it needs is missing, so that it cannot test its assumption. */
export class CannotRun extends Error {
  override readonly name = 'CannotRun'
}

/** Never rejects. A check that throws, or is stopped, ends as `not run`. */
export async function runCheck(check: Check, context: CheckContext): Promise<CheckResult> {
  const { run, ...description } = check
  const start = context.clock.now()
  const seconds = (): number => Math.round((context.clock.now() - start) / 1000)
  try {
    context.signal.throwIfAborted()
    const found = await run(context)
    // A check may have mistaken the error of an aborted call for a response from AWS.
    context.signal.throwIfAborted()
    const finding = typeof found === 'string' ? { actual: found } : found
    return { ...description, ...finding, verdict: verdictOf(check, finding), seconds: seconds() }
  } catch (error) {
    const cause = context.signal.aborted ? context.signal.reason : error
    return { ...notRun(check, reasonOf(cause)), seconds: seconds() }
  }
}

/** The result of a check that was never started, for example because its stack did not deploy. */
export function notRun({ run: _, ...description }: Check, reason: string): CheckResult {
  return { ...description, actual: reason, verdict: 'not run', seconds: 0 }
}

function verdictOf({ kind, expected }: Check, { actual }: Finding): Verdict {
  if (kind === 'observation') return actual === expected ? 'same' : 'differs'
  return actual === expected ? 'pass' : 'fail'
}

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return error instanceof CannotRun || error.name === 'Error'
    ? error.message
    : `${error.name}: ${error.message}`
}
