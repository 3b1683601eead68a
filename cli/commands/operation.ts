/** All that an operation knows of its user. */
export interface Feedback {
  /** Tells of something at once, such as an event that failed in a long run. */
  readonly note: (line: string) => void
  /** Most calls are ignored, so the line is built on demand. */
  readonly progress: (line: () => string) => void
  /** Asks whether to select more. The answer is no with `--yes`, with `--dry-run` and without a terminal. */
  readonly offer: (why: string, question: string) => Promise<boolean>
  /** Whether to stop after the current step, as after Ctrl-C. */
  readonly isInterrupted: () => boolean
}

/** An operation that only reads. */
export interface Query<Found> {
  readonly select: (feedback: Feedback) => Promise<Found>
  /** Says why less was found than the user may expect. It is not called with `--json`. */
  readonly explain?: (found: Found) => Promise<Explanation> | Explanation
}

/** An operation that changes something. Only `apply` may write. */
export interface Operation<Plan, Result> extends Query<Plan> {
  /** For `--dry-run`: adds what a real run would only learn as it goes. */
  readonly rehearse?: (plan: Plan, feedback: Feedback) => Promise<Plan>
  /** It also gets a plan that is empty. */
  readonly apply: (plan: Plan, feedback: Feedback) => Promise<Result>
  readonly close?: () => void
}

export interface Explanation {
  /** Takes the place of an empty list, and follows the report of a change that selected nothing. */
  readonly nothing?: string
  readonly hints: readonly string[]
}

export interface Printer<Plan, Result> {
  /** Shown before both a dry run and a real one. */
  readonly intro?: (plan: Plan) => readonly string[]
  readonly dryRun: (plan: Plan) => Report
  /** Undefined if there is nothing to confirm. */
  readonly preview: (plan: Plan) => Preview | undefined
  readonly result: (result: Result, plan: Plan) => Report
}

/** What the user sees before a change. A `question` has no question mark. A `refusal` ends the command. */
export type Preview = { readonly lines?: readonly string[] } & (
  | { readonly question: string }
  | { readonly refusal: string }
)

export interface Report {
  /** For stdout with `--json`. */
  readonly json: object
  /** For stdout without `--json`. */
  readonly lines: readonly string[]
  /** For stderr without `--json`. */
  readonly hints?: readonly string[]
  /** For stderr, always. */
  readonly warnings?: readonly string[]
  /** Gives exit code 1. */
  readonly isFailed?: boolean
}

/** For a caller without a user, such as the console. */
export const UNATTENDED: Feedback = {
  note: () => undefined,
  progress: () => undefined,
  offer: async () => false,
  isInterrupted: () => false,
}
