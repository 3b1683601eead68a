// Checks the options of a consumer without a definition, and turns them into its settings.

import { invalidOption } from '../../errors.js'
import { isObject } from '../../util/guards.js'
import { warnOfTurnsInTransaction } from '../message/with-turns.js'
import type { ConsumerOptions, HoldSettings } from './consumer-options.js'
import { type ConsumerSettings, commonSettings } from './consumer-settings.js'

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
const NO_TRANSACTION = "take `event` only: the transaction `tx` needs `inbox: { effects: 'transaction' }`"

/** @throws OutboxError INVALID_CONFIGURATION naming the option */
export function olderFormSettings(options: ConsumerOptions): ConsumerSettings {
  assertOptions(options)
  const { name, events, inbox, hold, allEventsOf, onUnknown } = options
  if (inbox?.effects === 'transaction') warnOfTurns(options)
  const getsAllEvents = allEventsOf !== undefined
  return {
    ...commonSettings(options, inbox?.effects),
    name,
    subscriptions: events,
    inbox,
    hold: hold && holdOf(hold),
    getsAllEvents,
    // The checks have refused a handler that takes `tx` without a transactional inbox.
    onUnknown:
      (onUnknown as ConsumerSettings['onUnknown'] | undefined) ?? (getsAllEvents ? 'ignore' : 'fail'),
    isOnUnknownChosen: onUnknown !== undefined,
    onGuessedTransform: 'warn',
    keepsPositions: true,
    writesToInboxTable: false,
    expectsRetries: false,
    logErrorMessages: false,
  }
}

function warnOfTurns({ events, onUnknown }: ConsumerOptions): void {
  for (const { definition, handler } of events)
    warnOfTurnsInTransaction(handler, `The handler \`${definition.type}\``)
  if (typeof onUnknown === 'function') warnOfTurnsInTransaction(onUnknown, 'The handler `onUnknown`')
}

function holdOf({
  start,
  firstVersion = 1,
  deadlineSeconds,
  retrySeconds,
  queueUrl,
  deadLetterQueueUrl,
}: HoldSettings): ConsumerSettings['hold'] {
  const from = start === 'first' ? { kind: start, version: firstVersion } : { kind: start }
  return { from, deadlineSeconds, retrySeconds, queueUrl, deadLetterQueueUrl }
}

/** Checks the options at run time, including rules that the types cannot express. */
function assertOptions(options: ConsumerOptions): void {
  if (!isObject(options)) throw invalidOption('options', 'be an object with `events`', options)
  for (const name of Object.keys(options))
    if (!Object.hasOwn(KNOWN, name))
      throw invalidOption(
        name,
        `be absent: there is no such option. The options are ${Object.keys(KNOWN).join(', ')}`,
      )
  assertEvents(options)
  const { inbox, onUnknown } = options
  if (inbox !== undefined && inbox?.effects !== 'transaction' && inbox?.effects !== 'outside')
    throw invalidOption('inbox.effects', "be 'transaction' or 'outside'")
  if (typeof onUnknown !== 'function' && ![undefined, 'fail', 'ignore', 'leaveForReplay'].includes(onUnknown))
    throw invalidOption('onUnknown', "be 'fail', 'ignore', 'leaveForReplay' or a function", onUnknown)
  if (typeof onUnknown === 'function' && onUnknown.length > 1 && inbox?.effects !== 'transaction')
    throw invalidOption('onUnknown', NO_TRANSACTION)
  assertHold(options)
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
