import { type BatchGetItemInput, UpdateTableCommand } from '@aws-sdk/client-dynamodb'
import { DisableRuleCommand } from '@aws-sdk/client-eventbridge'
import { expect, it } from 'vitest'
import { countsIn, order, setUp } from './set-up.js'

const { cloud, documents, events, verify, publish } = await setUp({ verify: true, hasPipeline: true }, [
  { name: 'Shipping', types: ['Placed'] },
])

it('finds a loss in a provisioned inbox with one small read at a time, under grantVerify', async () => {
  const TableName = cloud.physicalId('Shop/Work')
  const ProvisionedThroughput = { ReadCapacityUnits: 5, WriteCapacityUnits: 5 }
  await documents.send(
    new UpdateTableCommand({ TableName, BillingMode: 'PROVISIONED', ProvisionedThroughput }),
  )
  await publish(...Array.from({ length: 60 }, (_, index) => order('Placed', `o${index}`, 1)))
  const [EventBusName, Name] = cloud.physicalId('Shop/Outbox/Shipping/Rule').split('|')
  await events.send(new DisableRuleCommand({ EventBusName, Name }))
  await publish(order('Placed', 'lost', 1))

  let [keysInFlight, most] = [0, 0]
  cloud.intercept(async ({ input }, next) => {
    const keys = (input as Partial<BatchGetItemInput>).RequestItems?.[TableName]?.Keys?.length ?? 0
    keysInFlight += keys
    most = Math.max(most, keysInFlight)
    return next().finally(() => {
      keysInFlight -= keys
    })
  })
  const result = await verify([], { role: 'Shop/Pipeline' })
  expect(countsIn(result)).toEqual({ Shipping: { handled: 60, missing: 1 } })
  expect(most).toBe(25)
})
