import type { TransactWriteItemsInput } from '@aws-sdk/client-dynamodb'
import { expect, it } from 'vitest'
import { systemClock } from '../../../../lib/util/clock.js'
import { LAYOUTS, useDynamoDbEngine } from '../../../../test/support/dynamodb-engine.js'
import { runCheck } from '../../../accept/check.js'
import { TRANSACTION_READS } from '../../../accept/checks/reads.js'

const engine = useDynamoDbEngine()

it.each<[string, string, (condition: string) => string]>([
  ['pass', 'only unchanged items committed', (condition) => condition],
  ['fail', 'changed binary set: committed', (condition) => `${condition} OR attribute_exists(pk)`],
  ['fail', 'unchanged binary set: rejected', (condition) => `${condition} AND attribute_not_exists(pk)`],
  ['fail', 'a request was invalid', (condition) => `${condition} AND`],
])('transaction-reads can report "%s" with "%s"', async (verdict, actual, sabotage) => {
  const { client, tableName } = await engine.table(LAYOUTS['no sort key'])
  client.middlewareStack.add(
    (next) => (args) => {
      const update = (args.input as TransactWriteItemsInput).TransactItems?.[0]?.Update
      if (update?.ConditionExpression && JSON.stringify(update).includes('"BS"'))
        update.ConditionExpression = sabotage(update.ConditionExpression)
      return next(args)
    },
    { step: 'initialize' },
  )
  const { signal } = new AbortController()
  const context = { client: () => client as never, output: () => tableName, clock: systemClock, signal }
  expect(await runCheck(TRANSACTION_READS, context)).toMatchObject({ verdict, actual })
})
