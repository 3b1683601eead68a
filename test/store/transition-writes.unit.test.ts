import {
  BatchExecuteStatementCommand,
  ConditionalCheckFailedException,
  DynamoDBClient,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb'
import { marshall } from '@aws-sdk/util-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it } from 'vitest'
import { storeDocumentClient } from '../../lib/aws/clients.js'
import { OutboxStore, type RowChange } from '../../lib/store/outbox-store.js'
import { isStatement, TransitionStatements } from '../../lib/store/transition-writes.js'
import { TRANSITIONS, type TransitionName } from '../../lib/store/transitions.js'

const client = storeDocumentClient(new DynamoDBClient({ region: 'eu-west-1' }))
const table = {
  tableName: 'orders',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'expiresAt',
}
const redrive: RowChange = {
  key: { partition: 'OUTBOX#Thing#1', sort: 'e1' },
  transition: 'redrive',
  values: { diedAt: 'd', newShard: 'R#x#01', newDue: 'due', redrivenAt: 'then', redrivenBy: 'me' },
}

describe('the transition redrive', () => {
  it('is written with UpdateItem, the only write that operators are granted', async () => {
    const dynamodb = mockClient(client)
    dynamodb.on(UpdateItemCommand).resolves({})
    expect(await new OutboxStore(client, table).apply([redrive])).toEqual([{ kind: 'done' }])
    expect(dynamodb.commandCalls(UpdateItemCommand)[0]?.args[0].input).toEqual({
      TableName: 'orders',
      Key: marshall({ pk: 'OUTBOX#Thing#1', sk: 'e1' }),
      UpdateExpression:
        'SET #status = :v0, #shard = :v1, #due = :v2, #redrivenAt = :v3, #redrivenBy = :v4 REMOVE #attempts, #failedAt, #error',
      ConditionExpression: '#status = :v5 AND #diedAt = :v6',
      ExpressionAttributeNames: {
        '#status': 'obStatus',
        '#shard': 'obShard',
        '#due': 'obDue',
        '#redrivenAt': 'obRedrivenAt',
        '#redrivenBy': 'obRedrivenBy',
        '#attempts': 'obAttempts',
        '#failedAt': 'obFailedAt',
        '#error': 'obError',
        '#diedAt': 'obDiedAt',
      },
      ExpressionAttributeValues: marshall({
        ':v0': 'PENDING',
        ':v1': 'R#x#01',
        ':v2': 'due',
        ':v3': 'then',
        ':v4': 'me',
        ':v5': 'DEAD',
        ':v6': 'd',
      }),
    })
  })

  it('keeps its position in the results when it is mixed with batched changes', async () => {
    const dynamodb = mockClient(client)
    dynamodb
      .on(UpdateItemCommand)
      .rejectsOnce(new ConditionalCheckFailedException({ message: 'no', $metadata: {} }))
      .rejectsOnce(Object.assign(new Error('slow'), { name: 'ThrottlingException' }))
      .rejectsOnce(Object.assign(new Error('large'), { name: 'ValidationException' }))
    dynamodb
      .on(BatchExecuteStatementCommand)
      .resolves({ Responses: [{}, { Error: { Code: 'ConditionalCheckFailed' } }] })
    const noticeSent: RowChange = { ...redrive, transition: 'noticeSent' }
    const other = (sort: string, change: RowChange = redrive): RowChange => ({
      ...change,
      key: { ...change.key, sort },
    })
    const changes = [other('1'), other('2', noticeSent), other('3'), other('4', noticeSent), other('5')]
    expect(await new OutboxStore(client, table).apply(changes)).toEqual([
      { kind: 'condition-failed' },
      { kind: 'done' },
      { kind: 'failed', errorCode: 'ThrottlingException' },
      { kind: 'condition-failed' },
      { kind: 'failed', errorCode: 'ValidationException', permanent: true },
    ])
  })

  it('is the only transition that is not a PartiQL statement', () => {
    const names = Object.keys(TRANSITIONS) as TransitionName[]
    expect(names.filter((name) => !isStatement(TRANSITIONS[name]))).toEqual(['redrive'])
  })
})

it('a statement removes several attributes with one REMOVE for each', () => {
  const step = { ...TRANSITIONS.noticeSent, remove: ['claims', 'error'] } as const
  expect(isStatement(step)).toBe(true)
  expect(new TransitionStatements(table).of(step, redrive.key, redrive.values).Statement).toContain(
    ' REMOVE "obClaims" REMOVE "obError" WHERE ',
  )
})

describe('every transition', () => {
  it.each(Object.entries(TRANSITIONS))(
    '%s checks the status, so that it cannot create a row',
    (_, { when }) => {
      expect(when.map(({ attribute }) => attribute)).toContain('status')
    },
  )
})
