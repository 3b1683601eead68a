import { Readable } from 'node:stream'
import { DynamoDBClient, type DynamoDBClientConfig, DynamoDBServiceException } from '@aws-sdk/client-dynamodb'
import { describe, expect, it } from 'vitest'
import { mayHaveCommitted, Outbox, OutboxError } from '../../lib/index.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { payment } from '../support/events.js'

const response = (statusCode: number, body: object) => () => ({
  response: { statusCode, headers: {}, body: Readable.from([Buffer.from(JSON.stringify(body))]) },
})
const cancelled = (...codes: string[]) =>
  response(400, {
    __type: 'TransactionCanceledException',
    CancellationReasons: codes.map((Code) => ({ Code })),
  })
const networkError = (code: string) => () => {
  throw Object.assign(new Error(code), { code })
}

/** What can happen to one request. */
const ATTEMPTS = {
  committed: response(200, {}),
  throttled: response(400, { __type: 'ThrottlingException' }),
  denied: response(400, { __type: 'AccessDeniedException' }),
  'in progress': response(400, { __type: 'TransactionInProgressException' }),
  'timed out': response(408, { __type: 'RequestTimeoutException' }),
  'server error': response(500, { __type: 'InternalServerError' }),
  'condition failed': cancelled('ConditionalCheckFailed', 'None'),
  'event exists': cancelled('None', 'ConditionalCheckFailed'),
  conflict: cancelled('TransactionConflict', 'None'),
  lost: networkError('ECONNRESET'),
  'not connected': networkError('ECONNREFUSED'),
}
type Attempt = keyof typeof ATTEMPTS

const retryToken = (count: number) => ({ getRetryCount: () => count, getRetryDelay: () => 0 })
/** Retries the same errors as the SDK's default strategy, but once and without waiting. */
const RETRY_ONCE: DynamoDBClientConfig['retryStrategy'] = {
  acquireInitialRetryToken: async () => retryToken(0),
  async refreshRetryTokenForRetry(token, { errorType }) {
    if (token.getRetryCount() > 0 || errorType === 'CLIENT_ERROR') throw new Error('No retry')
    return retryToken(1)
  },
  recordSuccess: () => undefined,
}

/** Returns a function that commits through the real SDK. It takes one outcome per request, and repeats the last one. */
function scriptedOutbox(config: DynamoDBClientConfig = {}) {
  let script: Attempt[] = []
  const client = new DynamoDBClient({
    region: 'eu-west-1',
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
    requestHandler: {
      handle: async () => ATTEMPTS[(script.length > 1 ? script.shift() : script[0]) ?? 'committed'](),
    },
    retryStrategy: RETRY_ONCE,
    ...config,
  })
  const clock = { now: Date.now, sleep: async () => undefined }
  const outbox = new Outbox({ tableName: 'orders', source: 'shop', client, clock })
  return (...attempts: Attempt[]) => {
    script = attempts
    return outbox
      .transact((tx) => {
        tx.put({ Item: { pk: 'a', sk: 'a' } })
        tx.publish(payment('o-1'))
      })
      .catch((error) => error)
  }
}

describe('a transaction', () => {
  it.for<[Attempt[], string]>([
    [['lost'], 'Error'],
    [['server error'], 'InternalServerError'],
    [['timed out'], 'RequestTimeoutException'],
    [['in progress'], 'TransactionInProgressException'],
    [['lost', 'throttled'], 'ThrottlingException'],
    [['lost', 'not connected'], 'Error'],
    [['server error', 'denied'], 'AccessDeniedException'],
    [['lost', 'condition failed'], 'CONDITION_FAILED'],
    [['lost', 'event exists'], 'DUPLICATE_EVENT'],
    [['lost', 'conflict'], 'CONFLICT'],
  ])('may have committed after %j', async ([attempts, name]) => {
    const error = await scriptedOutbox()(...attempts)
    expect(error instanceof OutboxError ? error.code : error.name).toBe(name)
    expect(mayHaveCommitted(error)).toBe(true)
    expect(error.message).not.toContain('nothing was written')
  })

  it.for<Attempt>(['throttled', 'denied', 'not connected', 'condition failed', 'event exists', 'conflict'])(
    'has written nothing if every attempt ended in: %s',
    async (attempt) => {
      const error = await scriptedOutbox()(attempt)
      expect(error).toBeInstanceOf(Error)
      expect(mayHaveCommitted(error)).toBe(false)
    },
  )
})

it("the SDK's error keeps its class, and mayHaveCommitted finds it as a cause", async () => {
  const error = await scriptedOutbox()('lost', 'throttled')
  expect(error).toBeInstanceOf(DynamoDBServiceException)
  expect(mayHaveCommitted(new Error('Could not pay', { cause: error }))).toBe(true)
})

it('mayHaveCommitted ignores the attempts of earlier commits', async () => {
  const commit = scriptedOutbox()
  expect(await commit('lost', 'committed')).toBeUndefined()
  expect(mayHaveCommitted(await commit('denied'))).toBe(false)
  expect(mayHaveCommitted(await commit('lost', 'denied'))).toBe(true)
})

it('nothing was written if the credentials are missing, or the callback throws', async () => {
  const missing = Object.assign(new Error('None'), { name: 'CredentialsProviderError' })
  expect(await scriptedOutbox({ credentials: () => Promise.reject(missing) })('committed')).toBe(missing)
  expect(mayHaveCommitted(missing)).toBe(false)

  const thrown = await recordOutbox()
    .outbox.transact(() => Promise.reject(new Error('No')))
    .catch((error) => error)
  expect([thrown, undefined, 'text'].map(mayHaveCommitted)).toEqual([false, false, false])
})

it('a test can produce both cases with `failNext`', async () => {
  const { outbox, failNext } = recordOutbox()
  const commit = () => outbox.transact((tx) => tx.publish(payment('o-1'))).catch(mayHaveCommitted)
  failNext(new Error('Timed out'))
  expect(await commit()).toBe(true)
  failNext(new OutboxError('CONFLICT', 'Busy'))
  expect(await commit()).toBe(false)
})
