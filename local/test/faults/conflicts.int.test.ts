import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { parseFault } from '../../cloud/faults/fault-spec.js'
import { startCloud } from '../support/start-cloud.js'
import { TABLE } from '../support/templates.js'
import { NO_RETRIES } from './set-up.js'

const [HELD, FREE] = [
  { pk: 'a', sk: 'held' },
  { pk: 'a', sk: 'free' },
]
const CONFLICT = { name: 'TransactionConflictException' }

/** Starts a transaction on `HELD`, which runs until `release` is called. */
async function setUp(...faults: string[]) {
  const cloud = await startCloud({ Table: TABLE })
  const TableName = cloud.physicalId('Table')
  const db = DynamoDBDocument.from(new DynamoDBClient({ ...cloud.clientConfig, ...NO_RETRIES }))
  for (const fault of faults) cloud.faults.inject(parseFault(fault))
  const transact = (keys: object[], ClientRequestToken?: string) =>
    db.transactWrite({
      ClientRequestToken,
      TransactItems: keys.map((Item) => ({ Put: { TableName, Item } })),
    })
  const reached = new Promise<() => void>((resolve) => {
    const stop = cloud.intercept(async (_, next) => {
      stop()
      await new Promise<void>(resolve)
      return next()
    })
  })
  const running = transact([{ ...HELD, n: 1 }], 'first')
  const goOn = await reached
  const release = () => {
    goOn()
    return running
  }
  return { cloud, db, TableName, transact, release, put: (Item: object) => db.put({ TableName, Item }) }
}

it('nothing conflicts without the fault', async () => {
  const { transact, release } = await setUp()
  await expect(transact([HELD])).resolves.toBeDefined()
  await release()
})

it('a transaction that overlaps is cancelled as a whole, with a reason for each action', async () => {
  const { db, TableName, transact, release } = await setUp('dynamodb:* conflict')
  const cancelled = {
    name: 'TransactionCanceledException',
    CancellationReasons: [{ Code: 'None' }, { Code: 'TransactionConflict' }],
  }
  await expect(transact([FREE, HELD])).rejects.toMatchObject(cancelled)
  const TransactItems = [FREE, HELD].map((Key) => ({ Get: { TableName, Key } }))
  await expect(db.transactGet({ TransactItems })).rejects.toMatchObject(cancelled)
  await expect(transact([HELD], 'first')).rejects.toMatchObject({ name: 'TransactionInProgressException' })
  for (const Key of [FREE, HELD]) expect(await db.get({ TableName, Key })).not.toHaveProperty('Item.pk')
  await transact([FREE])
  await release()
  await expect(transact([FREE, HELD])).resolves.toBeDefined()
})

it('a single write of a held item fails, and a batch loses only that entry', async () => {
  const { db, TableName, put, release } = await setUp('dynamodb:* conflict')
  await expect(put(HELD)).rejects.toMatchObject(CONFLICT)
  await expect(db.delete({ TableName, Key: HELD })).rejects.toMatchObject(CONFLICT)
  const puts = [HELD, FREE].map((Item) => ({ PutRequest: { Item } }))
  const { UnprocessedItems } = await db.batchWrite({ RequestItems: { [TableName]: puts } })
  expect(UnprocessedItems).toEqual({ [TableName]: [puts[0]] })
  const Statement = `UPDATE "${TableName}" SET n = 2 WHERE pk = ? AND sk = ?`
  const Statements = [HELD, FREE].map(({ pk, sk }) => ({ Statement, Parameters: [pk, sk] }))
  const { Responses } = await db.batchExecuteStatement({ Statements })
  expect(Responses?.map((one) => one.Error?.Code)).toEqual(['TransactionConflict', undefined])
  await release()
  expect((await db.scan({ TableName })).Items).toEqual([
    { ...FREE, n: 2 },
    { ...HELD, n: 1 },
  ])
})

it('counts only conflicts, and does not hide a fault that was added later', async () => {
  const { cloud, put, release } = await setUp('dynamodb:* conflict x1', 'dynamodb:PutItem throttle x1')
  await expect(put(HELD)).rejects.toMatchObject({ name: 'ThrottlingException' })
  await put(FREE)
  await expect(put(HELD)).rejects.toMatchObject(CONFLICT)
  await put(HELD)
  await release()
  expect(cloud.faults.applied().map(({ kind }) => kind)).toEqual(['throttle', 'conflict'])
})

it('is only for DynamoDB', () => {
  expect(() => parseFault('sqs:* conflict')).toThrow('`service`')
})
