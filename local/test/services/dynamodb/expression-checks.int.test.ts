import { type AttributeValue, DynamoDB, type TransactWriteItem, type Update } from '@aws-sdk/client-dynamodb'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type StacksSetup, setUpStacks } from '../../support/start-cloud.js'
import { TABLE } from '../../support/templates.js'

type Item = Record<string, AttributeValue>
type Members = Partial<Update>

let setup: StacksSetup
let db: DynamoDB
let TableName: string

beforeAll(async () => {
  const stacks = { Shop: { template: { Resources: { Table: TABLE } } } }
  // An empty endpoint selects dynoxide, even when the other tests run on a different engine.
  setup = await setUpStacks({ stacks }, { dynamodbEndpoint: '' })
  db = new DynamoDB({ ...setup.cloud.clientConfig, maxAttempts: 1 })
  TableName = setup.cloud.physicalId('Table')
})

afterAll(async () => {
  db.destroy()
  await setup.stop()
})

const Key = { pk: { S: 'order' }, sk: { S: 'one' } }
const OTHER_KEY = { ...Key, sk: { S: 'two' } }
const ITEM: Item = {
  ...Key,
  note: { S: 'old' },
  amount: { N: '1' },
  totals: { M: { net: { N: '1' } } },
  history: { L: [{ S: 'created' }] },
  tags: { SS: ['a', 'b'] },
}
const TEXT = { ':v': { S: 'new' } }
const NUMBER = { ':v': { N: '1' } }
const LIST = { ':v': { L: [{ S: 'paid' }] } }
const TRUE = 'attribute_exists(pk)'
const FALSE = 'attribute_not_exists(pk)'

const placeholders = (values?: Item, names?: Record<string, string>) => ({
  ExpressionAttributeValues: values,
  ExpressionAttributeNames: names,
})
const update = (UpdateExpression: string, values?: Item, names?: Record<string, string>): Members => ({
  UpdateExpression,
  ...placeholders(values, names),
})
const condition = (ConditionExpression: string, values?: Item, names?: Record<string, string>): Members => ({
  ConditionExpression,
  ...placeholders(values, names),
})

const transact = (...TransactItems: TransactWriteItem[]) => db.transactWriteItems({ TransactItems })
const updateOf = (members: Members) => ({ TableName, Key, UpdateExpression: 'REMOVE note', ...members })
const reset = () => db.putItem({ TableName, Item: ITEM })
const stored = async () => (await db.getItem({ TableName, Key })).Item

/** Each call that can have these members, as a single write and in a transaction. */
function callsWith(members: Members): [string, () => Promise<unknown>][] {
  const updates: [string, () => Promise<unknown>][] = [
    ['UpdateItem', () => db.updateItem(updateOf(members))],
    ['Update', () => transact({ Update: updateOf(members) })],
  ]
  if (members.UpdateExpression !== undefined) return updates
  const put = { TableName, Item: Key, ...members }
  const keyed = { TableName, Key, ConditionExpression: TRUE, ...members }
  return [
    ...updates,
    ['Put', () => transact({ Put: put })],
    ['Delete', () => transact({ Delete: keyed })],
    ['ConditionCheck', () => transact({ ConditionCheck: keyed })],
  ]
}

const INVALID: [string, Members, string][] = [
  ['sets the sort key', update('SET note = :v, sk = :v', TEXT), 'Cannot update attribute sk'],
  ['sets a key to its own value', update('SET pk = pk'), 'Cannot update attribute pk'],
  ['sets a key by a placeholder', update('SET#k=:v', TEXT, { '#k': 'pk' }), 'Cannot update attribute pk'],
  ['sets a key after a function', update('SET a = if_not_exists(b, c),\nsk = pk'), 'attribute sk'],
  ['sets a path below a key', update('SET pk.part = :v', TEXT), 'Cannot update attribute pk'],
  ['removes a key in a second clause', update('set a = :v\tremove sk', TEXT), 'attribute sk'],
  ['adds to a key', update('ADD sk :v', NUMBER), 'Cannot update attribute sk'],
  ['deletes from a key', update('DELETE sk :v', { ':v': { SS: ['a'] } }), 'Cannot update attribute sk'],
  ['sets and removes one attribute', update('SET note = :v REMOVE note', TEXT), 'overlap'],
  ['sets a map and a path in it', update('SET totals.net = :v, totals = :v', NUMBER), 'overlap'],
  [
    'adds to and deletes from one set',
    update('ADD tags :v DELETE tags :v', { ':v': { SS: ['a'] } }),
    'overlap',
  ],
  ['adds a list', update('ADD history :v', LIST), 'operand type'],
  ['deletes a string', update('DELETE tags :v', TEXT), 'operand type'],
  ['appends a string', update('SET history = list_append(history, :v)', TEXT), 'operand type'],
  ['has a clause twice', update('SET a = :v SET b = :v', TEXT), 'only be used once'],
  ['has an empty update', update(''), 'can not be empty'],
  ['has a reserved word', update('SET status = :v', TEXT), 'reserved'],
  ['has an undefined default that is not needed', update('SET note = if_not_exists(note, :none)'), ':none'],
  ['sets an empty set', update('SET tags = :v', { ':v': { SS: [] } }), 'empty'],
  ['has an empty map of values', condition(TRUE, {}), 'must not be empty'],
  ['has an empty map of names', condition(TRUE, undefined, {}), 'must not be empty'],
  ['has an undefined value after a true OR', condition(`${TRUE} OR amount = :none`), ':none'],
  ['has an undefined name after a true OR', condition(`${TRUE} OR attribute_exists(#none)`), '#none'],
  ['has an unused value, and a false condition', condition(FALSE, TEXT), 'unused'],
  ['has redundant parentheses', condition(`((${TRUE}))`), 'redundant'],
  [
    'looks for a number with begins_with',
    condition(`${TRUE} OR begins_with(note, :v)`, NUMBER),
    'operand type',
  ],
  [
    'has reversed bounds',
    condition(`${TRUE} OR amount BETWEEN :high AND :v`, { ...NUMBER, ':high': { N: '2' } }),
    'upper bound',
  ],
  ['has a euro sign in its update', update('SET price€ = :v', NUMBER), 'Invalid UpdateExpression.*U\\+20AC'],
  ['has a no-break space', update('SET\u00a0note = :v', TEXT), 'U\\+00A0'],
  ['has an emoji', update('REMOVE 🎉'), '"🎉" \\(U\\+1F389\\)'],
  [
    'has a euro sign in its condition',
    condition('attribute_exists(price€)'),
    'Invalid ConditionExpression.*€',
  ],
]

const VALID: [string, Members][] = [
  ['sets nested paths that are named like the keys', update('SET totals.pk = :v, totals . sk = :v', TEXT)],
  ['sets a nested key name by a placeholder', update('SET totals.#k = :v', TEXT, { '#k': 'pk' })],
  ['sets names that begin or end like a key', update('SET pk2 = :v, task = :v, offset_sk = :v', TEXT)],
  ['sets a name with a dot after a key name', update('SET #a = :v', TEXT, { '#a': 'sk.part' })],
  [
    'has placeholders that are named like keys',
    update('SET #pk = :sk', { ':sk': { N: '1' } }, { '#pk': 'a' }),
  ],
  [
    'has placeholders that are named like keywords',
    update('SET #set = :add', { ':add': { N: '1' } }, { '#set': 'a' }),
  ],
  ['copies the keys', update('SET a = pk, b = if_not_exists(sk, pk), c = if_not_exists(d, sk )')],
  ['has a path below a key as a default', update('SET note = if_not_exists(note, sk.part)')],
  ['has nested functions', update('SET a = list_append(if_not_exists(a, :v), history), b = sk', LIST)],
  ['has keywords in lower case', update('set a = :v remove note add amount :v', NUMBER)],
  ['has tabs and line breaks', update('\n\tSET a = :v,\r\n\tb = :v\nREMOVE note\n', TEXT)],
  ['sets an attribute called nothing', update('SET nothing = :v', TEXT)],
  [
    'sets an attribute that every object has',
    update('SET toString = :v, #a = :v', TEXT, { '#a': 'valueOf' }),
  ],
  [
    'has a name and a value outside ASCII',
    update('SET #a = :v', { ':v': { S: '5\u00a0€' } }, { '#a': 'größe' }),
  ],
  [
    'has placeholders and map keys that end in Expression',
    update(
      'SET #Expression = :Expression',
      { ':Expression': { M: { FilterExpression: { S: '€' } } } },
      { '#Expression': '€' },
    ),
  ],
  ['has no expression of its own', {}],
  ['has a condition on an attribute called nothing', condition('attribute_not_exists(nothing)')],
  ['has a condition in parentheses', condition(`(${TRUE})`)],
  ['has a condition on the keys', condition('pk <> :v and sk in (pk, sk, :v)', TEXT)],
  [
    'has bounds that differ in length',
    condition('amount BETWEEN :v AND :high', { ':v': { N: '-9' }, ':high': { N: '10' } }),
  ],
  ['asks for the item if it fails', { ...condition(TRUE), ReturnValuesOnConditionCheckFailure: 'ALL_OLD' }],
]

describe('a single write and a transaction', () => {
  it.each(INVALID)('both refuse an action that %s', async (_, members, message) => {
    await reset()
    for (const [name, call] of callsWith(members))
      await expect(call(), name).rejects.toMatchObject({
        name: 'ValidationException',
        message: expect.stringMatching(message),
      })
    expect(await stored()).toEqual(ITEM)
  })

  it.each(VALID)('both accept an action that %s', async (_, members) => {
    for (const [name, call] of callsWith(members)) {
      await reset()
      await expect(call(), name).resolves.toBeDefined()
    }
  })
})

describe('a transaction', () => {
  it('reports a wrong expression before the failed condition of an earlier action', async () => {
    const failing = { ConditionCheck: { TableName, Key: OTHER_KEY, ConditionExpression: TRUE } }
    await expect(transact(failing, { Update: updateOf(update('REMOVE a, a')) })).rejects.toMatchObject({
      name: 'ValidationException',
      message: expect.stringMatching(/^Invalid UpdateExpression: Two document paths overlap/),
    })
  })

  it.each([
    ['a false condition', condition(FALSE), 'ConditionalCheckFailed'],
    ['a sum with a stored string', update('SET amount = note + :v', NUMBER), 'ValidationError'],
    ['a path in a missing map', update('SET absent.net = :v', NUMBER), 'ValidationError'],
    ['an index key of the wrong type', update('SET obShard = :v', NUMBER), 'ValidationError'],
  ])('is cancelled for %s', async (_, members, Code) => {
    await reset()
    await expect(transact({ Update: updateOf(members) })).rejects.toMatchObject({
      name: 'TransactionCanceledException',
      CancellationReasons: [{ Code }],
    })
  })

  it('reports a missing table, although the action also updates its key', async () => {
    const Update = updateOf({ TableName: 'missing', ...update('REMOVE sk') })
    await expect(transact({ Update })).rejects.toMatchObject({ name: 'ResourceNotFoundException' })
  })

  it('refuses an update of a key after the same expression has passed on another attribute', async () => {
    const remove = (name: string) =>
      transact({ Update: updateOf(update('REMOVE #a', undefined, { '#a': name })) })
    await remove('note')
    await expect(remove('sk')).rejects.toThrow('Cannot update attribute sk')
  })

  it("checks all of 100 actions that have the table's ARN", async () => {
    const { region, accountId } = setup.cloud
    const arn = `arn:aws:dynamodb:${region}:${accountId}:table/${TableName}`
    const updates = (last: string) =>
      Array.from({ length: 100 }, (_, index) => ({
        Update: {
          TableName: arn,
          Key: { pk: { S: 'many' }, sk: { S: String(index) } },
          UpdateExpression: `SET ${index === 99 ? last : 'note'} = :v`,
          ExpressionAttributeValues: TEXT,
        },
      }))
    await transact(...updates('note'))
    await expect(transact(...updates('sk'))).rejects.toThrow('Cannot update attribute sk')
  })
})

describe('a character outside ASCII', () => {
  const projection = { ProjectionExpression: 'price€' }
  const filter = { FilterExpression: 'attribute_exists(price€)' }
  const onPrice = { ConditionExpression: 'attribute_exists(price€)' }
  const query = (members: object) =>
    db.query({ TableName, KeyConditionExpression: 'pk = :v', ExpressionAttributeValues: TEXT, ...members })

  it.each<[string, () => Promise<unknown>]>([
    ['the condition of PutItem', () => db.putItem({ TableName, Item: Key, ...onPrice })],
    ['the condition of DeleteItem', () => db.deleteItem({ TableName, Key, ...onPrice })],
    ['the projection of GetItem', () => db.getItem({ TableName, Key, ...projection })],
    ['the key condition of Query', () => query({ KeyConditionExpression: 'pk\u00a0= :v' })],
    ['the filter of Query', () => query(filter)],
    ['the projection of Query', () => query(projection)],
    ['the filter of Scan', () => db.scan({ TableName, ...filter })],
    ['the projection of Scan', () => db.scan({ TableName, ...projection })],
    [
      'a projection of BatchGetItem',
      () => db.batchGetItem({ RequestItems: { [TableName]: { Keys: [Key], ...projection } } }),
    ],
    [
      'a projection of TransactGetItems',
      () => db.transactGetItems({ TransactItems: [{ Get: { TableName, Key, ...projection } }] }),
    ],
  ])('is refused in %s, and the engine keeps running', async (_, call) => {
    await reset()
    await expect(call()).rejects.toMatchObject({
      name: 'ValidationException',
      message: expect.stringMatching(/^Invalid \w+Expression: Syntax error.*ExpressionAttributeNames/),
    })
    expect(await stored()).toEqual(ITEM)
  })

  it('is accepted in an item, also in an attribute whose name ends in Expression', async () => {
    const Item = { ...Key, größe: { S: '€' }, UpdateExpression: { M: { ConditionExpression: { S: '€' } } } }
    await db.putItem({ TableName, Item })
    await db.batchWriteItem({ RequestItems: { [TableName]: [{ PutRequest: { Item } }] } })
    await transact({ Put: { TableName, Item } })
    expect(await stored()).toEqual(Item)
  })

  it('is accepted in PartiQL', async () => {
    await reset()
    const Statement = `UPDATE "${TableName}" SET "price€" = '5 €' WHERE pk = 'order' AND sk = 'one'`
    await db.executeStatement({ Statement })
    await db.executeTransaction({ TransactStatements: [{ Statement }] })
    expect(await stored()).toMatchObject({ 'price€': { S: '5 €' } })
  })
})

describe('as docs/reference/local-cloud-differences.md says, dynoxide still accepts', () => {
  it.each<[string, Members]>([
    ['a name that starts with an underscore', update('SET _note = :v', TEXT)],
    ['an empty attribute name', update('SET #a = :v', TEXT, { '#a': '' })],
    ['an empty map key', update('SET totals = :v', { ':v': { M: { '': { N: '1' } } } })],
    [
      'an index key that is too long',
      update('SET obShard = :v, obDue = :v', { ':v': { S: 'x'.repeat(2049) } }),
    ],
    ['< on a boolean', condition(`${TRUE} OR note < :v`, { ':v': { BOOL: true } })],
    ['over 300 operators', condition(Array(151).fill('note <> :v').join(' OR '), TEXT)],
    ['over 100 values after IN', condition(`NOT note IN (${Array(101).fill(':v').join(', ')})`, TEXT)],
  ])('%s', async (_, members) => {
    for (const [name, call] of callsWith(members)) {
      await reset()
      await expect(call(), name).resolves.toBeDefined()
    }
  })

  it("an undefined placeholder in a part of a single put's condition that it need not evaluate", async () => {
    const put = { TableName, Item: Key, ConditionExpression: `${TRUE} OR note = :missing` }
    await expect(db.putItem(put)).resolves.toBeDefined()
  })

  it("a start key outside the query's key condition", async () => {
    const query = { KeyConditionExpression: 'pk = :v', ExpressionAttributeValues: TEXT }
    await expect(db.query({ TableName, ...query, ExclusiveStartKey: Key })).resolves.toBeDefined()
  })
})
