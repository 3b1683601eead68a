// Measures how many transactions DynamoDB cancels when several of them write one item at the same time.
// https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/transaction-apis.html#transaction-conflict-handling

import {
  DynamoDBClient,
  TransactionCanceledException,
  TransactWriteItemsCommand,
} from '@aws-sdk/client-dynamodb'
import type { Check, CheckContext } from '../check.js'

const AT_ONCE = [2, 4, 16]
/** For each of those numbers. */
const TRANSACTIONS = 32

/** Like a consumer's commit, it adds a record of its own and updates a shared item. The SDK does not retry a conflict. */
async function conflicts({ client, output }: CheckContext, id: string): Promise<boolean> {
  const TableName = output('FifoInbox')
  const key = (name: string): Record<string, { S: string }> => ({ pk: { S: `CONFLICT#${name}` } })
  const add = { UpdateExpression: 'ADD writes :one', ExpressionAttributeValues: { ':one': { N: '1' } } }
  const TransactItems = [
    { Put: { TableName, Item: key(id) } },
    { Update: { TableName, Key: key('shared'), ...add } },
  ]
  try {
    await client(DynamoDBClient).send(new TransactWriteItemsCommand({ TransactItems }))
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
        const sent = Array.from({ length }, (_, place) => conflicts(context, `${length}-${round}-${place}`))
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
