// What a consumer runs on. Both forms of `createConsumer` become these settings, and nothing below asks which form it was.

import { invalidOption } from '../../errors.js'
import { assertTracing } from '../../telemetry/tracing.js'
import { type Clock, systemClock } from '../../util/clock.js'
import { isBetween } from '../../util/guards.js'
import type { InterpreterOptions } from '../message/interpreter.js'
import type {
  CommonOptions,
  HoldSettings,
  OutsideEffectsSettings,
  TransactionalInboxSettings,
} from './consumer-options.js'

const DEFAULT_CONCURRENCY = 10
const MAX_CONCURRENCY = 100

/** The settings whose options both forms have. */
interface CommonSettings
  extends Pick<InterpreterOptions, 'onReplay' | 'contextSigner'>,
    Pick<CommonOptions, 'tracing' | 'onError' | 'reportBatchItemFailures'> {
  readonly concurrency: number
  /** How many times a handler may run in one delivery. */
  readonly attempts?: number
  readonly clock: Clock
  readonly random: () => number
}

export interface ConsumerSettings extends CommonSettings, InterpreterOptions {
  /** @default - the construct's */
  readonly name?: string
  readonly inbox?: OutsideEffectsSettings | TransactionalInboxSettings
  readonly hold?: HoldSettings
  /** Whether the consumer receives every event of its aggregates. */
  readonly getsAllEvents: boolean
  /** Whether a transactional inbox stores each aggregate's position, which costs a write. */
  readonly keepsPositions: boolean
  /** Whether a write without a `TableName` goes to the user's table that holds the inbox, even with an outbox. */
  readonly writesToInboxTable: boolean
  /** Whether a deployment without retries is a mistake. */
  readonly expectsRetries: boolean
  /** Whether the log gets the message of a handler's error. */
  readonly logErrorMessages: boolean
}

type GivenOptions = CommonOptions & Pick<CommonSettings, 'attempts'>

/** @throws OutboxError INVALID_CONFIGURATION naming the option */
export function commonSettings(options: GivenOptions, effects: string | undefined): CommonSettings {
  assertCommonOptions(options)
  assertAttempts(options, effects)
  const {
    onReplay = 'handle',
    concurrency = DEFAULT_CONCURRENCY,
    clock = systemClock,
    random = Math.random,
  } = options
  const { contextSigner, tracing, onError, reportBatchItemFailures, attempts } = options
  return {
    onReplay,
    concurrency,
    clock,
    random,
    contextSigner,
    tracing,
    onError,
    reportBatchItemFailures,
    attempts,
  }
}

function assertCommonOptions(options: GivenOptions): void {
  const { onReplay, onError, contextSigner, concurrency = DEFAULT_CONCURRENCY } = options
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
}

function assertAttempts({ attempts }: GivenOptions, effects: string | undefined): void {
  if (attempts === undefined) return
  if (effects !== 'transaction')
    throw invalidOption(
      'attempts',
      "be absent without `effects: 'transaction'`, because a second run would repeat the handler's effects",
    )
  if (!isBetween(attempts, 1, Number.MAX_SAFE_INTEGER))
    throw invalidOption('attempts', 'be a whole number, 1 or more', attempts)
}
