// Makes several transactions write one item at the same time. How many does DynamoDB cancel, and can those be sent again?
// https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/transaction-apis.html#transaction-conflict-handling

import { randomUUID } from 'node:crypto'
import {
  DynamoDBClient,
  GetItemCommand,
  TransactionCanceledException,
  TransactWriteItemsCommand,
  type TransactWriteItemsInput,
} from '@aws-sdk/client-dynamodb'
import { CannotRun, type Check, type CheckContext, type Finding } from '../check.js'
import { poll } from './context.js'

const AT_ONCE = [2, 4, 16]
/** For each of those numbers. */
const TRANSACTIONS = 32
const ALL_COMMITTED = `${TRANSACTIONS} of ${TRANSACTIONS} committed`
/** Conflicts depend on timing, so `transaction-token` has several rounds to cause one. */
const TOKEN_ROUNDS = 3
/** The key of the first round's shared item in `transaction-token`, as JSON. No other check writes that item. */
export const FIRST_TOKEN_KEY: string = JSON.stringify(toKey('token-1'))

function toKey(name: string): Record<string, { S: string }> {
  return { pk: { S: `CONFLICT#${name}` } }
}

/** Like a consumer's commit, the transaction adds a record of its own and updates a shared item. */
function buildTransaction({ output }: CheckContext, id: string, sharedId: string): TransactWriteItemsInput {
  const TableName = output('FifoInbox')
  const add = { UpdateExpression: 'ADD writes :one', ExpressionAttributeValues: { ':one': { N: '1' } } }
  const TransactItems = [
    { Put: { TableName, Item: toKey(id) } },
    { Update: { TableName, Key: toKey(sharedId), ...add } },
  ]
  return { TransactItems, ClientRequestToken: randomUUID() }
}

/** Sends the transaction once. The SDK does not retry a conflict. */
async function conflicts({ client }: CheckContext, transaction: TransactWriteItemsInput): Promise<boolean> {
  try {
    await client(DynamoDBClient).send(new TransactWriteItemsCommand(transaction))
    return false
  } catch (error) {
    const reasons = error instanceof TransactionCanceledException ? error.CancellationReasons : undefined
    if (reasons?.some(({ Code }) => Code === 'TransactionConflict')) return true
    throw error
  }
}

export const TRANSACTION_CONFLICTS: Check = {
  id: 'transaction-conflicts',
  kind: 'observation',
  assumption: 'How many transactions conflict when they write the same item at once?',
  dependents: ['lib/outbox/commit.ts', 'docs/scaling.md'],
  expected: 'none',
  run: async (context) => {
    const lines: string[] = []
    let actual = 'none'
    for (const length of AT_ONCE) {
      const rounds: number[] = []
      for (let round = 0; round < TRANSACTIONS / length; round += 1) {
        const sent = Array.from({ length }, (_, place) =>
          conflicts(context, buildTransaction(context, `${length}-${round}-${place}`, 'shared')),
        )
        rounds.push((await Promise.all(sent)).filter(Boolean).length)
      }
      const cancelled = rounds.reduce((sum, count) => sum + count)
      const withoutWinner = rounds.filter((count) => count === length).length
      if (cancelled > 0) actual = 'some'
      lines.push(
        `${length} at once: ${cancelled} of ${TRANSACTIONS} cancelled, and no winner in ${withoutWinner} of ${rounds.length} rounds.`,
      )
    }
    return { actual, detail: lines.join(' ') }
  },
}

/** Sends transactions that all write the round's item, retries the cancelled ones, and counts the item's writes. */
async function runTokenRound(
  context: CheckContext,
  round: number,
): Promise<Finding & { readonly hadConflict: boolean }> {
  const sharedId = `token-${round}`
  const all = Array.from({ length: TRANSACTIONS }, (_, place) =>
    buildTransaction(context, `${sharedId}-${place}`, sharedId),
  )
  const wasCancelled = await Promise.all(all.map((transaction) => conflicts(context, transaction)))
  const cancelled = all.filter((_, place) => wasCancelled[place])
  let detail = `${cancelled.length} conflicted in round ${round}.`
  try {
    for (const transaction of cancelled)
      await poll(
        context,
        { within: 5, every: 1 },
        () => conflicts(context, transaction),
        (again) => !again,
      )
  } catch (error) {
    detail += ` A retry failed: ${String(error)}`
  }
  // DynamoDB could also take a retry for a duplicate, and report success without writing.
  const input = { TableName: context.output('FifoInbox'), Key: toKey(sharedId), ConsistentRead: true }
  const { Item } = await context.client(DynamoDBClient).send(new GetItemCommand(input))
  const actual = `${Item?.['writes']?.N ?? 0} of ${TRANSACTIONS} committed`
  return { actual, detail, hadConflict: cancelled.length > 0 }
}

export const TRANSACTION_TOKEN: Check = {
  id: 'transaction-token',
  kind: 'requirement',
  assumption:
    'If a conflict cancels a transaction, a retry with the same ClientRequestToken commits it once.',
  dependents: ['lib/outbox/commit.ts'],
  expected: ALL_COMMITTED,
  run: async (context) => {
    for (let round = 1; round <= TOKEN_ROUNDS; round += 1) {
      const { hadConflict, ...finding } = await runTokenRound(context, round)
      if (hadConflict || finding.actual !== ALL_COMMITTED) return finding
    }
    throw new CannotRun(
      `No transaction conflicted in ${TOKEN_ROUNDS} rounds, so no retry was tested. Run the command again.`,
    )
  },
}
