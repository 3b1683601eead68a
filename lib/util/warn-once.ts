import { sharedState } from './shared-state.js'

/** Users pass these to Node's `--disable-warning`, so they must not change. */
type WarningCode =
  | 'OUTBOX_CHANGED_ACTION'
  | 'OUTBOX_NESTED_TRANSACTION'
  | 'OUTBOX_HANDLER_ENDED'
  | 'OUTBOX_EVENT_IN_TWO_OUTBOXES'
  | 'OUTBOX_UNKNOWN_OPTION'
  | 'OUTBOX_UNDEFINED_TABLE'
  | 'OUTBOX_ATTEMPT_WITHOUT_EVENTS'
  | 'OUTBOX_CONTEXT_CONFLICT'
  | 'OUTBOX_KEY_FOR_TWO_TRANSACTIONS'
  | 'OUTBOX_KEY_OF_TWO_TENANTS'
  | 'OUTBOX_KEY_WITHOUT_VALUE'
  | 'OUTBOX_GUESSED_TRANSFORM'
  | 'OUTBOX_ONE_WAY_SCHEMA'
  | 'OUTBOX_MISSING_AGGREGATE_ID'
  | 'OUTBOX_UNMATCHED_PLACEHOLDER'
  | 'OUTBOX_UNORDERED_EVENT'
  | 'OUTBOX_UNUSED_TRANSACTION'
  | 'OUTBOX_UNSTORABLE_RESULT'
  | 'OUTBOX_UPCAST_REPEATED'

/** The messages that this process has warned of. */
export function givenWarnings(): Set<string> {
  return sharedState('warnings', () => new Set<string>())
}

/**
 * Warns of code that works, but probably not as intended. It uses Node's own warnings, because a writer has no logger.
 * Each message appears once per process, so it must not contain IDs or data.
 * https://nodejs.org/api/process.html#processemitwarningwarning-options
 */
export function warnOnce(code: WarningCode, message: string): void {
  if (givenWarnings().has(message)) return
  givenWarnings().add(message)
  process.emitWarning(message, { type: 'OutboxWarning', code })
}
