// Warns of code around `tx` that can repeat or lose an effect. The outbox says when a transaction or a handler runs, and
// Node reports each HTTP call. A call belongs to the run in whose asynchronous context it starts.

import { type Effect, findEffect, hasKey, isFailure, isSameTable, nameTableCall } from './effects.js'
import { followFailedMessages } from './failed-messages.js'
import { type OnEnd, watchHttpCalls, watchResponses } from './http-calls.js'
import { followRuns, type Run } from './outbox-runs.js'
import { findItemReads, findReadBack, type ItemRead } from './read-backs.js'

/**
 * Users pass these to `--disable-warning`, so they must not change. The reference shows each one's comment. Users' tests
 * fail for a code that begins with `OUTBOX_`, so a check that often matches correct code begins with `HINT_`.
 */
type MistakeCode =
  // In the local cloud, a transaction made a call that has an effect and no idempotency key.
  | 'OUTBOX_CALL_IN_TRANSACTION'
  // In the local cloud, a handler returned although its call had failed.
  | 'OUTBOX_FAILED_CALL'
  // In the local cloud, a handler returned without waiting for its call.
  | 'OUTBOX_UNAWAITED_CALL'
  // In the local cloud, a handler made a call without an idempotency key after its time was up.
  | 'OUTBOX_LATE_CALL'
  // In the local cloud, a transaction read an item with its own client, and put it without a condition.
  | 'OUTBOX_UNGUARDED_READ'
  // In the local cloud, a transaction wrote an item, and then read it with its own client.
  | 'HINT_READ_AFTER_WRITE'
  // In the local cloud, a consumer's wrapper did not pass on which messages had failed, so they were deleted.
  | 'OUTBOX_DROPPED_FAILURES'
  // With `--check-calls`, a server responded from inside a transaction that has writes or events.
  | 'OUTBOX_EARLY_RESPONSE'

/** Each continues a sentence such as "Function Mailer sent a POST to api.mail.test". */
const ADVICE: Readonly<Record<MistakeCode, string>> = {
  OUTBOX_CALL_IN_TRANSACTION:
    'inside a transaction, without an idempotency key. That call repeats whenever the transaction runs again, and its effect stays if the commit ' +
    "fails. Write through `tx`, and leave other effects to a consumer with `effects: 'outside'`",
  OUTBOX_FAILED_CALL:
    'that failed, but the handler returned, so the event counts as handled. `fetch` and some SDKs do not throw for ' +
    'an error: check the result, and let the handler throw',
  OUTBOX_UNAWAITED_CALL:
    'without waiting for it. The event counts as handled even if the call fails, or Lambda freezes it. Add `await`, ' +
    'and use `for … of` instead of `forEach(async …)`',
  OUTBOX_LATE_CALL:
    'from a handler that was still running after its time was up, so each try can have the effect. Pass ' +
    "`deliveryOf(event).signal` to the call, or turn off the client's own retries and give it a timeout",
  OUTBOX_UNGUARDED_READ:
    'with its own client, and put the item back without a condition. That overwrites any change in between. Read the ' +
    'item with `tx.get`',
  HINT_READ_AFTER_WRITE:
    'for an item that its open transaction has written. Nothing is saved before the commit, so it got the old state. ' +
    'Use the object that you wrote. If you want the old state, read it before the write',
  OUTBOX_DROPPED_FAILURES:
    'that does not list the messages that have failed in its consumer. Lambda deletes those, so their events are lost. ' +
    "Let the wrapper return the result of `createConsumer`'s function, and catch no error",
  OUTBOX_EARLY_RESPONSE:
    'from inside a transaction, without waiting for the commit, which can still fail. Respond after `transact` or the ' +
    'outermost `run` has returned. With Express, call `run` in the route, and not in a middleware',
}

interface StartedEffect extends Effect {
  /** What the handler could know when it returned. */
  result: 'unanswered' | 'failed' | 'looked up' | 'succeeded'
}

type HandlerRun = Run<'handler', StartedEffect>
type TransactionRun = Run<'transaction', ItemRead>
/** Gets a text that follows the name of the function or the server. */
type Warn = (text: string, code: string) => void
type Report = (code: MistakeCode, call: string) => void

/**
 * Call this before the user's code loads.
 *
 * @param host only a server's responses are checked. A function's response leaves when its handler returns, so the
 * handler may rightly put a whole web framework into one transaction.
 */
export function warnOfMistakes(host: 'function' | 'server', warn: Warn): void {
  const report = createReport(warn)
  const responded = new WeakMap<TransactionRun, string>()
  const currentTransaction = followRuns('transaction', (run: TransactionRun) => {
    checkReads(run, report)
    const response = responded.get(run)
    if (response !== undefined) checkResponse(run, response, report)
  })
  if (host === 'server')
    watchResponses((response) => {
      const transaction = currentTransaction()
      if (transaction?.state === 'running') responded.set(transaction, response)
      // Express's `next` returns before an `async` route has responded.
      if (transaction?.state === 'returned') checkResponse(transaction, response, report)
    })
  const currentHandler = followRuns('handler', (run: HandlerRun) => checkResults(run, report))
  watchHttpCalls((call) => {
    const transaction = currentTransaction()
    const handler = currentHandler()
    if (transaction === undefined && handler === undefined) return undefined
    const effect = findEffect(call)
    if (transaction?.state === 'running') {
      if (effect?.isUnkeyed) report('OUTBOX_CALL_IN_TRANSACTION', effect.name)
      transaction.calls.push(...findItemReads(call))
      const readBack = findReadBack(call, transaction.message.userWrites())
      if (readBack !== undefined) report('HINT_READ_AFTER_WRITE', readBack)
    }
    if (handler?.state === 'running' && call.method === 'GET') return noteLookUp(handler, call.host)
    return handler && effect && noteEffect(handler, effect, report)
  })
}

/** Call the result at the start of each invocation. It returns the check of that invocation's response. */
export function warnOfDroppedFailures(warn: Warn): (event: string) => (response: string) => void {
  const report = createReport(warn)
  const failures = followFailedMessages()
  return (event) => {
    failures.reset()
    return (response) => {
      if (failures.areDropped(event, response)) report('OUTBOX_DROPPED_FAILURES', 'a response')
    }
  }
}

function createReport(warn: Warn): Report {
  const nodeOptions = process.env['NODE_OPTIONS'] ?? ''
  return (code, call) => {
    if (!isDisabled(code, nodeOptions)) warn(`sent ${call} ${ADVICE[code]}`, code)
  }
}

/** Whether these options of Node have a `--disable-warning` for the code, or for its type. */
export function isDisabled(code: string, nodeOptions: string): boolean {
  const disabled: readonly string[] = nodeOptions.match(/(?<=--disable-warning[= ]"?)\w+/g) ?? []
  return disabled.includes(code) || disabled.includes('OutboxWarning')
}

function noteEffect(handler: HandlerRun, effect: Effect, report: Report): OnEnd {
  const isOutOfTime = handler.state === 'running' && handler.message.signal.aborted
  if (isOutOfTime && effect.isUnkeyed) report('OUTBOX_LATE_CALL', effect.name)
  const started: StartedEffect = { ...effect, result: 'unanswered' }
  handler.calls.push(started)
  if (handler.state === 'returned') checkResults(handler, report)
  return (status) => {
    if (handler.state === 'running') started.result = isFailure(status) ? 'failed' : 'succeeded'
  }
}

/** After a failed call, a handler may ask the provider whether that call has taken effect anyway. */
function noteLookUp(handler: HandlerRun, host: string): OnEnd {
  const failed = handler.calls.filter((effect) => effect.host === host && effect.result === 'failed')
  return (status) => {
    if (status === 200) for (const effect of failed) effect.result = 'looked up'
  }
}

/**
 * Reports the failed and unanswered effects of a handler that has returned. It reports none if any effect has succeeded,
 * because the successful effect may be a retry or a fallback.
 */
function checkResults({ message, calls }: HandlerRun, report: Report): void {
  // On its last try, a handler may give up on purpose.
  if (message.isLastTry) return
  // Saving "sent" in a table must not hide that the sending failed.
  const outside = calls.filter(({ isTableWrite }) => !isTableWrite)
  const effects = outside.length > 0 ? outside : calls
  if (effects.some(({ result }) => result === 'succeeded')) return
  for (const { name, result } of effects) {
    if (result === 'failed') report('OUTBOX_FAILED_CALL', name)
    if (result === 'unanswered') report('OUTBOX_UNAWAITED_CALL', name)
  }
}

/** Reports each item that a transaction has read with the user's own client, and then put. */
function checkReads({ message, calls: reads }: TransactionRun, report: Report): void {
  const actions = message.userActions()
  // One item can be the lock for several, so any `tx.get` or condition counts.
  const mayBeGuarded = message.hasRead() || actions.some(({ ConditionExpression }) => ConditionExpression)
  if (mayBeGuarded) return
  for (const read of reads) {
    const isPut = actions.some(
      ({ TableName, Item }) => isSameTable(TableName, read.TableName) && Item && hasKey(Item, read.Key),
    )
    if (isPut) report('OUTBOX_UNGUARDED_READ', nameTableCall(read.operation, read.TableName))
  }
}

/** A transaction from which a server has responded may only read. */
function checkResponse({ message }: TransactionRun, response: string, report: Report): void {
  if (message.userWrites().length > 0 || message.hasEvents()) report('OUTBOX_EARLY_RESPONSE', response)
}
