import type { Mutant } from './mutated-copy.js'

/** The safeguards of defining and writing events. */
export const WRITER_MUTANTS: readonly Mutant[] = [
  {
    without: 'giving a handler the value that was published',
    file: 'lib/event/published-data.ts',
    text: 'isOwn ? reading.once : withoutRepeatedTransforms(reading)',
    instead: 'reading.once',
    killedBy: 'test/event/published-data.unit.test.ts',
  },
  {
    without: "watching the SDK's own retries of a commit",
    file: 'lib/outbox/commit-attempts.ts',
    text: 'this.#watched(() => next(request))',
    instead: 'next(request)',
    killedBy: 'test/outbox/commit-attempts.unit.test.ts',
  },
  {
    without: "the condition of an idempotency key's record",
    file: 'lib/outbox/request-record.ts',
    text: "'attribute_not_exists(#pk) OR obValidUntil <= :now'",
    instead: "'attribute_not_exists(#pk) OR obValidUntil <> :now'",
    killedBy: 'test/outbox/idempotency.int.test.ts',
  },
  {
    without: "reading an idempotency key's record again after a failure",
    file: 'lib/outbox/run-work.ts',
    text: 'if (committed !== undefined) return committed',
    instead: '',
    killedBy: 'test/outbox/request-record.unit.test.ts',
  },
  {
    without: 'the rule that work never runs again after a commit that may have happened',
    file: 'lib/outbox/run-work.ts',
    text: 'if (mayHaveCommitted(error)) return false',
    instead: '',
    killedBy: 'test/outbox/run-work.unit.test.ts',
  },
  {
    without: "checking an idempotency key's expiry against the start of the call",
    file: 'lib/outbox/request-record.ts',
    text: "':now': this.#startedAt",
    instead: "':now': new Date(clock.now()).toISOString()",
    killedBy: 'test/outbox/request-record.unit.test.ts',
  },
  {
    without: 'the rule that a request that timed out may have committed',
    file: 'lib/outbox/commit-attempts.ts',
    text: ' && status !== REQUEST_TIMEOUT',
    instead: '',
    killedBy: 'test/outbox/commit-attempts.unit.test.ts',
  },
  {
    without: 'comparing the values that `tx.get` read',
    file: 'lib/outbox/read-guard.ts',
    text: 'stored ? [...attributes, REVISION] : []',
    instead: 'stored ? [REVISION] : []',
    killedBy: 'test/outbox/reads.serial-order.int.test.ts',
  },
  {
    without: 'comparing the revision that `tx.get` read',
    file: 'lib/outbox/read-guard.ts',
    text: 'stored ? [...attributes, REVISION] : []',
    instead: 'stored ? attributes : []',
    killedBy: 'test/outbox/reads.serial-order.int.test.ts',
  },
  {
    without: 'a new revision in the update of a read item',
    file: 'lib/outbox/read-guard.ts',
    text: 'placeholders.name(REVISION)',
    instead: "placeholders.name('other')",
    killedBy: 'test/outbox/reads.int.test.ts',
  },
  {
    without: 'guarding the absent attributes that an update names',
    file: 'lib/outbox/read-guard.ts',
    text: 'namedAttributes(Update)',
    instead: '[]',
    killedBy: 'test/outbox/reads.int.test.ts',
  },
  {
    without: 'sending the put of a read item as an update',
    file: 'lib/outbox/read-guard.ts',
    text: 'const item = Put.Item ?? {}',
    instead:
      'const item = { ...Put.Item, [REVISION]: { S: revision } }; const { Key, ...rest } = common; return { Put: { ...rest, Item: item, ...placeholders.members } }',
    killedBy: 'test/outbox/reads.serial-order.int.test.ts',
  },
  {
    without: 'refusing to commit after an inner `run` has failed',
    file: 'lib/outbox/joined-work.ts',
    text: 'joined.failure ??= { cause }',
    instead: '',
    killedBy: 'test/outbox/unit-of-work.unit.test.ts',
  },
  {
    without: 'refusing to commit while an inner `run` is working',
    file: 'lib/outbox/joined-work.ts',
    text: 'joined.pending > 0',
    instead: 'false',
    killedBy: 'test/outbox/unit-of-work.unit.test.ts',
  },
]
