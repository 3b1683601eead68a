import { CreateTableCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { expect, it, onTestFinished } from 'vitest'
import {
  type GatewayResponse,
  type Interceptor,
  jsonResponse,
  LocalCloud,
} from '../../../../local/cloud/index.js'
import { useRealTime } from '../../../../test/support/time/test-time.js'
import { runCheck } from '../../../accept/check.js'
import { TRANSACTION_TOKEN } from '../../../accept/checks/conflicts.js'
import { CheckRun } from '../../../accept/checks/context.js'

useRealTime() // an acceptance run polls without a pause

const refuse = (body: Record<string, unknown>): GatewayResponse => ({
  ...jsonResponse(body),
  statusCode: 400,
})
const CONFLICT = refuse({
  __type: 'TransactionCanceledException',
  CancellationReasons: [{ Code: 'None' }, { Code: 'TransactionConflict' }],
})

it.each<[string, string, Interceptor]>([
  ['pass', 'runs the transaction', (_, next) => next()],
  ['fail', 'repeats the cancellation', async () => CONFLICT],
  ['fail', 'only reports success', async () => jsonResponse({})],
  ['fail', 'refuses the token', async () => refuse({ __type: 'IdempotentParameterMismatchException' })],
])('transaction-token reports "%s" if DynamoDB %s on a retry', async (verdict, _, answerRetry) => {
  const cloud = await LocalCloud.start()
  const run = new CheckRun({
    settings: cloud.clientConfig,
    signal: new AbortController().signal,
    localClock: cloud.clock,
  })
  onTestFinished(async () => {
    run.close()
    await cloud.stop()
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
  let cancelledToken: unknown
  cloud.intercept(async (call, next, ...rest) => {
    if (call.operation !== 'TransactWriteItems') return next()
    const token = call.input['ClientRequestToken']
    if (cancelledToken !== undefined)
      return token === cancelledToken ? answerRetry(call, next, ...rest) : next()
    cancelledToken = token
    return CONFLICT
  })
  expect(await runCheck(TRANSACTION_TOKEN, context)).toMatchObject({
    verdict,
    detail: expect.stringMatching(/^1 conflicted/),
  })
})
