import { randomUUID } from 'node:crypto'
import {
  IdempotencyAlreadyInProgressError,
  IdempotencyConfig,
  IdempotencyItemAlreadyExistsError,
  IdempotencyItemNotFoundError,
  IdempotencyUnknownError,
  makeIdempotent,
} from '@aws-lambda-powertools/idempotency'
import { BasePersistenceLayer, IdempotencyRecord } from '@aws-lambda-powertools/idempotency/persistence'
import { ignoringPowertoolsVariables } from '../../telemetry/powertools-variables.js'
import type { InvocationContext } from '../../util/clock.js'
import { asInProgress } from '../message/handler-errors.js'
import type { Metadata } from '../message/message.js'
import type { EffectRecords } from './effect-records.js'
import type { Effect, Handled } from './transactional-inbox.js'

/**
 * Effects outside DynamoDB, such as emails or payments, cannot commit with the inbox. Powertools records "in progress"
 * before the effect and "done" after it. A duplicate is skipped, and a concurrent delivery comes again later. If the
 * process dies in between, the effect may or may not have happened. The event is then handled again once that
 * invocation has timed out.
 * https://docs.aws.amazon.com/powertools/typescript/latest/features/idempotency/
 */
export class OutsideEffects {
  readonly #records: EffectRecords
  readonly #config: IdempotencyConfig

  constructor(records: EffectRecords) {
    this.#records = records
    this.#config = ignoringPowertoolsVariables(
      () => new IdempotencyConfig({ expiresAfterSeconds: records.ttlSeconds }),
    )
  }

  /**
   * @throws whatever the effect throws, and Powertools' IdempotencyAlreadyInProgressError and
   *   IdempotencyPersistenceLayerError
   */
  async handle({ eventId }: Metadata, effect: Effect, context: InvocationContext): Promise<Handled> {
    let isHandledNow = false
    let thrown: { readonly error: unknown } | undefined
    const once = makeIdempotent(
      async (_eventId: string) => {
        try {
          await effect()
        } catch (error) {
          thrown = { error }
          throw error
        }
        isHandledNow = true
      },
      { persistenceStore: new InboxPersistence(this.#records), config: this.#config },
    )
    // Powertools only reads the remaining time from the context.
    this.#config.registerLambdaContext(context as Parameters<IdempotencyConfig['registerLambdaContext']>[0])
    await once(eventId).catch((error: unknown) => {
      if (thrown === undefined && error instanceof IdempotencyAlreadyInProgressError)
        throw asInProgress(error)
      // Powertools wraps a thrown value that is not an Error.
      throw thrown !== undefined && error instanceof IdempotencyUnknownError ? thrown.error : error
    })
    return { kind: isHandledNow ? 'handled' : 'duplicate' }
  }
}

/**
 * Connects Powertools to the inbox, for one delivery. Powertools' own DynamoDB layer would create a hot partition in a
 * table with a sort key. That layer also imports the SDK, which a module that is loaded on demand must not do: see
 * `loadConsumer`.
 */
class InboxPersistence extends BasePersistenceLayer {
  readonly #records: EffectRecords
  readonly #token: string = randomUUID()

  constructor(records: EffectRecords) {
    super()
    this.#records = records
  }

  protected override getHashedIdempotencyKey(eventId: unknown): string {
    return String(eventId)
  }

  protected override async _putRecord(record: IdempotencyRecord): Promise<void> {
    const { idempotencyKey } = record
    const { isBegun, existing } = await this.#records.begin(idempotencyKey, this.#token, record)
    if (isBegun) return
    throw new IdempotencyItemAlreadyExistsError(
      `The inbox already has event ${idempotencyKey}`,
      existing && new IdempotencyRecord({ idempotencyKey, ...existing }),
    )
  }

  protected override async _getRecord(idempotencyKey: string): Promise<IdempotencyRecord> {
    const existing = await this.#records.read(idempotencyKey)
    if (existing === undefined) throw new IdempotencyItemNotFoundError()
    return new IdempotencyRecord({ idempotencyKey, ...existing })
  }

  protected override _updateRecord(record: IdempotencyRecord): Promise<void> {
    return this.#records.complete(record.idempotencyKey, record)
  }

  protected override _deleteRecord(record: IdempotencyRecord): Promise<void> {
    return this.#records.deleteInProgress(record.idempotencyKey, this.#token)
  }
}
