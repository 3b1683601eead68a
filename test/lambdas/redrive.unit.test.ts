import { BatchGetItemCommand, DynamoDBClient, UpdateItemCommand } from '@aws-sdk/client-dynamodb'
import { marshall } from '@aws-sdk/util-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { ENVIRONMENT } from '../../lib/environment.js'
import { METRICS_NAMESPACE } from '../../lib/telemetry/names.js'
import { deadItem, noticeOf, sqsEvent } from '../support/delivery/dead-letters.js'
import { found, makeRow, outboxItem } from '../support/delivery/rows.js'
import { lambdaContext, setUpFunction } from './set-up.js'

/** The environment variables that the construct sets on the redrive function. */
const REDRIVE_VARIABLES: Readonly<Record<string, string>> = {
  [ENVIRONMENT.name]: 'shop-outbox',
  [ENVIRONMENT.tableName]: 'shop-table',
  [ENVIRONMENT.partitionKey]: 'pk',
  [ENVIRONMENT.sortKey]: 'sk',
  [ENVIRONMENT.ttlAttribute]: 'expiresAt',
  AWS_REGION: 'eu-west-1',
  AWS_ACCESS_KEY_ID: 'test',
  AWS_SECRET_ACCESS_KEY: 'test',
}

const SECRET = 'SECRET-PAYLOAD-4711'
const { output, lines } = setUpFunction(REDRIVE_VARIABLES)
const dynamodb = mockClient(DynamoDBClient)

beforeEach(() => {
  dynamodb.reset()
})

// There is time to start, but none for retries, which would really sleep.
const context = lambdaContext('redrive', 5_020)

const row = makeRow({ aggregateId: 'a', id: 'e1', item: { obDetail: JSON.stringify({ data: SECRET }) } })

async function handle(bodies: readonly string[]) {
  const { pk, sk } = { pk: row.key.partition, sk: row.key.sort }
  dynamodb
    .on(BatchGetItemCommand)
    .resolves(found('shop-table', [{ pk, sk, ...deadItem(outboxItem('a', 'e1')) }]))
  const { handler } = await import('../../lambdas/redrive.js')
  return handler(sqsEvent(bodies), context)
}

describe('the redrive function', () => {
  it('reads the row consistently, redrives it, and writes its metrics in the embedded format', async () => {
    dynamodb.on(UpdateItemCommand).resolves({})
    expect(await handle([noticeOf(row)])).toEqual({ batchItemFailures: [] })
    const [read] = dynamodb.commandCalls(BatchGetItemCommand)
    expect(read?.args[0].input.RequestItems?.['shop-table']).toMatchObject({ ConsistentRead: true })
    const [write] = dynamodb.commandCalls(UpdateItemCommand)
    expect(write?.args[0].input).toMatchObject({
      TableName: 'shop-table',
      Key: marshall({ pk: row.key.partition, sk: row.key.sort }),
      ConditionExpression: expect.any(String),
    })
    expect(lines().find((line) => '_aws' in line)).toMatchObject({
      _aws: { CloudWatchMetrics: [{ Namespace: METRICS_NAMESPACE, Dimensions: [['service']] }] },
      service: 'shop-outbox',
      EventsRedriven: 1,
    })
  })

  it('never logs the payload, even for invalid messages and failed writes', async () => {
    vi.stubEnv('POWERTOOLS_LOGGER_LOG_EVENT', 'true')
    vi.stubEnv('POWERTOOLS_LOG_LEVEL', 'DEBUG')
    dynamodb.on(UpdateItemCommand).rejects(new Error(`refused: ${SECRET}`))
    const bodies = [noticeOf(row), `{"${SECRET}`, JSON.stringify({ [SECRET]: SECRET }), noticeOf(row, SECRET)]
    const { batchItemFailures } = await handle(bodies)
    expect(batchItemFailures).toHaveLength(bodies.length)
    expect(lines().filter(({ level }) => level === 'ERROR')).toHaveLength(bodies.length)
    expect(output()).not.toMatch(SECRET)
  })

  it.each(['OUTBOX_NAME', 'OUTBOX_TABLE_NAME', 'OUTBOX_TTL_ATTRIBUTE'])(
    'fails at start-up if %s is missing',
    async (name) => {
      vi.stubEnv(name, undefined)
      await expect(import('../../lambdas/redrive.js')).rejects.toMatchObject({
        code: 'INVALID_CONFIGURATION',
        details: { path: name },
      })
    },
  )
})
