import { CreateTableCommand, DynamoDBClient, type TransactWriteItem } from '@aws-sdk/client-dynamodb'
import { describe, expect, it, onTestFinished } from 'vitest'
import {
  type GatewayResponse,
  type Interceptor,
  jsonResponse,
  LocalCloud,
} from '../../../../local/cloud/index.js'
import { useRealTime } from '../../../../test/support/time/test-time.js'
import { type CheckContext, runCheck } from '../../../accept/check.js'
import { TRANSACTION_CONFLICTS, TRANSACTION_TOKEN } from '../../../accept/checks/conflicts.js'
import { CheckRun } from '../../../accept/checks/context.js'
import { localTarget, type Target } from '../../../commands/accept/target.js'

useRealTime() // an acceptance run polls without a pause

const refuse = (body: Record<string, unknown>): GatewayResponse => ({
  ...jsonResponse(body),
  statusCode: 400,
})
const CONFLICT = refuse({
  __type: 'TransactionCanceledException',
  CancellationReasons: [{ Code: 'None' }, { Code: 'TransactionConflict' }],
})

async function setUpContext(
  target: Pick<Target, 'settings' | 'localClock' | 'close'>,
): Promise<CheckContext> {
  const run = new CheckRun({ ...target, signal: new AbortController().signal })
  onTestFinished(async () => {
    run.close()
    await target.close()
  })
  const context = run.context({ FifoInbox: 'Inbox' })
  await context.client(DynamoDBClient).send(
    new CreateTableCommand({
      TableName: 'Inbox',
      BillingMode: 'PAY_PER_REQUEST',
      KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
    }),
  )
  return context
}

interface Disturbance {
  /** The round of the disturbed transaction, starting at 1. */
  readonly round: number
  readonly answerFirst: Interceptor
  readonly answerRetry?: Interceptor
}

/** Disturbs at most one transaction. `items` collects the shared item of each round. */
async function setUp(disturbance?: Disturbance): Promise<{ context: CheckContext; items: Set<unknown> }> {
  const cloud = await LocalCloud.start({ stacks: [] })
  const context = await setUpContext({
    settings: cloud.clientConfig,
    localClock: cloud.clock,
    close: () => cloud.stop(),
  })
  const items = new Set<unknown>()
  let disturbedToken: unknown
  cloud.intercept(async (call, next, signal) => {
    if (call.operation !== 'TransactWriteItems') return next()
    const [, shared] = call.input['TransactItems'] as TransactWriteItem[]
    items.add(shared?.Update?.Key?.['pk']?.S)
    if (items.size !== disturbance?.round) return next()
    const token = call.input['ClientRequestToken']
    if (token === disturbedToken) return disturbance.answerRetry?.(call, next, signal) ?? next()
    if (disturbedToken !== undefined) return next()
    disturbedToken = token
    return disturbance.answerFirst(call, next, signal)
  })
  return { context, items }
}

describe.each([1, 3])('after a conflict in round %i', (round) => {
  it.each<[string, string, Interceptor]>([
    ['pass', 'runs the transaction', (_, next) => next()],
    ['fail', 'repeats the cancellation', async () => CONFLICT],
    ['fail', 'only reports success', async () => jsonResponse({})],
    ['fail', 'refuses the token', async () => refuse({ __type: 'IdempotentParameterMismatchException' })],
  ])('transaction-token reports "%s" if DynamoDB %s on a retry', async (verdict, _, answerRetry) => {
    const { context, items } = await setUp({ round, answerFirst: async () => CONFLICT, answerRetry })
    expect(await runCheck(TRANSACTION_TOKEN, context)).toMatchObject({
      verdict,
      detail: expect.stringContaining(`1 conflicted in round ${round}.`),
    })
    expect(items.size).toBe(round)
  })
})

it('transaction-token reports "not run" after three rounds without a conflict, each with its own item', async () => {
  const { context, items } = await setUp()
  expect(await runCheck(TRANSACTION_TOKEN, context)).toMatchObject({
    verdict: 'not run',
    actual: expect.stringContaining('No transaction conflicted in 3 rounds'),
  })
  expect(items.size).toBe(3)
})

it('transaction-token reports "fail" if a write is lost in a round without a conflict', async () => {
  const { context } = await setUp({ round: 1, answerFirst: async () => jsonResponse({}) })
  expect(await runCheck(TRANSACTION_TOKEN, context)).toMatchObject({
    verdict: 'fail',
    actual: '31 of 32 committed',
  })
})

it('with --local, transaction-token gets one conflict, and transaction-conflicts gets none', async () => {
  const context = await setUpContext(await localTarget())
  const checks = [TRANSACTION_CONFLICTS, TRANSACTION_TOKEN]
  expect(await Promise.all(checks.map((check) => runCheck(check, context)))).toMatchObject([
    { verdict: 'same' },
    { verdict: 'pass', detail: '1 conflicted in round 1.' },
  ])
})
