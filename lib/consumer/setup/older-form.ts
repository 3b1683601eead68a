import { invalidOption } from '../../errors.js'
import { assertTracing } from '../../telemetry/tracing.js'
import { isBetween, isObject } from '../../util/guards.js'
import type { ConsumerOptions } from './consumer-options.js'

type Name = keyof ConsumerOptions

const KNOWN: Readonly<Record<Name, true>> = {
  name: true,
  events: true,
  inbox: true,
  allEventsOf: true,
  hold: true,
  onUnknown: true,
  onReplay: true,
  contextSigner: true,
  onError: true,
  concurrency: true,
  clock: true,
  random: true,
  reportBatchItemFailures: true,
  tracing: true,
  attempts: true,
}
const MAX_CONCURRENCY = 100
const NO_TRANSACTION = "take `event` only: the transaction `tx` needs `inbox: { effects: 'transaction' }`"

/**
 * Checks the options at run time, including rules that the types cannot express.
 * @throws OutboxError INVALID_CONFIGURATION
 */
export function assertConsumerOptions(options: ConsumerOptions): void {
  if (!isObject(options)) throw invalidOption('options', 'be an object with `events`', options)
  for (const name of Object.keys(options))
    if (!Object.hasOwn(KNOWN, name))
      throw invalidOption(
        name,
        `be absent: there is no such option. The options are ${Object.keys(KNOWN).join(', ')}`,
      )
  assertEvents(options)
  const { inbox, onUnknown, onReplay, onError, contextSigner, concurrency = 1 } = options
  if (inbox !== undefined && inbox?.effects !== 'transaction' && inbox?.effects !== 'outside')
    throw invalidOption('inbox.effects', "be 'transaction' or 'outside'")
  if (typeof onUnknown !== 'function' && ![undefined, 'fail', 'ignore', 'leaveForReplay'].includes(onUnknown))
    throw invalidOption('onUnknown', "be 'fail', 'ignore', 'leaveForReplay' or a function", onUnknown)
  if (typeof onUnknown === 'function' && onUnknown.length > 1 && inbox?.effects !== 'transaction')
    throw invalidOption('onUnknown', NO_TRANSACTION)
  if (onReplay !== undefined && onReplay !== 'handle' && onReplay !== 'ignore')
    throw invalidOption('onReplay', "be 'handle' or 'ignore'", onReplay)
  if (onError !== undefined && typeof onError !== 'function')
    throw invalidOption('onError', 'be a function', onError)
  if (contextSigner !== undefined && typeof contextSigner?.verify !== 'function')
    throw invalidOption('contextSigner', 'be an object with the functions `sign` and `verify`')
  if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > MAX_CONCURRENCY)
    throw invalidOption('concurrency', `be a whole number from 1 to ${MAX_CONCURRENCY}`, concurrency)
  const { reportBatchItemFailures = false } = options
  if (typeof reportBatchItemFailures !== 'boolean')
    throw invalidOption('reportBatchItemFailures', 'be true or false', reportBatchItemFailures)
  assertTracing(options.tracing)
  assertHold(options)
  assertAttempts(options)
}

function assertAttempts({ attempts, inbox }: ConsumerOptions): void {
  if (attempts === undefined) return
  if (inbox?.effects !== 'transaction')
    throw invalidOption(
      'attempts',
      "be absent without `effects: 'transaction'`, because a second run would repeat the handler's effects",
    )
  if (!isBetween(attempts, 1, Number.MAX_SAFE_INTEGER))
    throw invalidOption('attempts', 'be a whole number, 1 or more', attempts)
}

function assertEvents({ events, inbox, allEventsOf, onUnknown }: ConsumerOptions): void {
  if (!Array.isArray(events) || (events.length === 0 && typeof onUnknown !== 'function'))
    throw invalidOption('events', 'be a list with at least one `on(definition, handler)`')
  const seen = new Set<string>()
  for (const [index, subscription] of events.entries()) {
    const path = `events[${index}]`
    const { kind, definition, handler } = subscription ?? {}
    if (typeof definition?.type !== 'string' || typeof handler !== 'function')
      throw invalidOption(path, 'be what `on(definition, handler)` returns')
    if (seen.has(definition.type))
      throw invalidOption(
        path,
        `be the only one for the type \`${definition.type}\`: a message has one handler`,
      )
    seen.add(definition.type)
    if (kind === 'transactional' && inbox?.effects !== 'transaction')
      throw invalidOption(path, NO_TRANSACTION)
    if (allEventsOf !== undefined && definition.aggregateType !== allEventsOf)
      throw invalidOption(
        path,
        `be an event of \`${allEventsOf}\`, as \`allEventsOf\` says`,
        definition.aggregateType,
      )
  }
}

function assertHold({ hold, allEventsOf, inbox }: ConsumerOptions): void {
  if (allEventsOf !== undefined && (typeof allEventsOf !== 'string' || allEventsOf === ''))
    throw invalidOption('allEventsOf', 'be the name of an aggregate type', allEventsOf)
  if (allEventsOf !== undefined && inbox?.effects !== 'transaction')
    throw invalidOption(
      'allEventsOf',
      "be absent without `inbox: { effects: 'transaction' }`, which remembers the history",
    )
  if (hold === undefined) return
  if (allEventsOf === undefined)
    throw invalidOption(
      'hold',
      'be absent without `allEventsOf`: a consumer that receives only some events cannot tell which are missing',
    )
  if (!isObject(hold)) throw invalidOption('hold', 'be an object with `start`', hold)
  const { start, firstVersion = 1 } = hold
  if (start !== 'first' && start !== 'here') throw invalidOption('hold.start', "be 'first' or 'here'", start)
  if (!Number.isSafeInteger(firstVersion) || firstVersion < 0)
    throw invalidOption('hold.firstVersion', 'be a whole number from 0', firstVersion)
}
