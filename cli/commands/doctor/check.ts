import { boundaryAdvice, deniedAction, deniedKey, errorLine, isDenied } from '../errors.js'
import type { OperateOptions } from '../options.js'
import { inlineCommand } from '../printed-command.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import type { DoctorContext } from './context.js'

export interface Check<Context = DoctorContext> {
  readonly name: string
  /** @throws any error that prevents the check */
  readonly run: (context: Context) => Promise<Answer | readonly Answer[]>
}

/** What a check found. */
export interface Finding {
  readonly check: string
  readonly result: 'ok' | 'problem' | 'unknown'
  /** What the check observed. */
  readonly what: string
  /**
   * How to fix it: a command, a prop of the construct, or a page of the docs. The name `mend` stays because it appears
   * in the `--json` output.
   */
  readonly mend?: string
  /**
   * Set if a safeguard is missing, an alarm fires, events are failing or a pattern was changed. The result is then `ok`,
   * because programs rely on its three values.
   */
  readonly isWarning?: true
  /** Only for a problem or warning of the check `left behind`. */
  readonly leftover?: {
    readonly kind: string
    readonly name: string
    /** Null for an inbox. */
    readonly count: number | null
    /** The consumer that has its place now, or probably has. */
    readonly consumer: string | null
    /** The arguments of the command that brings it back. Null if you must choose the consumer. */
    readonly recover: readonly string[] | null
  }
}

/** A finding without the name of its check. */
export type Answer = Omit<Finding, 'check'>

export const ok = (what: string): Answer => ({ result: 'ok', what })

export const warning = (what: string, mend: string): Answer => ({ result: 'ok', what, mend, isWarning: true })

export const problem = (what: string, mend: string): Answer => ({ result: 'problem', what, mend })

export const unknown = (what: string, mend?: string): Answer => ({ result: 'unknown', what, mend })

/** A command that needs the outbox. A foreign consumer's outbox is not in the stack that is being checked. */
export function suggestOutboxCommand(words: string, isForeign: boolean = false): string {
  return isForeign ? `${inlineCommand(words, {})} on the publisher's stack` : inlineCommand(words)
}

/** `doctor` cannot tell when a fault began. Without `--since`, `verify` would overlook losses before the last day. */
export const SINCE_THE_FAULT: string = '--since <time before the fault began>'

export function sendMissedAdvice(isForeign?: boolean): string {
  return `then find and send what it missed with ${suggestOutboxCommand(`verify --resend ${SINCE_THE_FAULT}`, isForeign)}`
}

/** The fix for a resource that was changed or deleted by hand. */
export function undoManualChange({ stack }: Pick<OutboxResources, 'stack'>): string {
  return (
    `find the manual change with \`cdk drift ${stack ?? '<stack>'}\` and change it back; ` +
    'see docs/operations.md#undo-a-manual-change'
  )
}

/** Says why a check of the app's own resources could not run. */
export function unanswered(error: unknown, options: OperateOptions): Answer {
  if (!isDenied(error)) return unknown(errorLine(error, options))
  const key = deniedKey(error)
  if (key !== undefined) return unknown(`You lack permission for ${key.what}`, key.fix)
  const action = deniedAction(error) ?? 'the action behind this check'
  return unknown(
    `You lack permission for ${action}`,
    boundaryAdvice(String(error)) ?? `add ${action} to your role`,
  )
}
