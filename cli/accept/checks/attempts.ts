import { isDenial } from '../../../lib/destination/event-bridge-errors.js'
import { PARTITION_PREFIX } from '../../../lib/store/layout.js'
import { CannotRun, type CheckContext, type Finding } from '../check.js'
import type { Call, CallResult, ItemKey } from '../probe/protocol.js'
import { poll } from './context.js'
import { invoke } from './probe.js'

/** Calls, keyed by the name that the report uses for them. */
export type Calls = Readonly<Record<string, Call>>

export interface Attempts {
  /** These also show that the role works at all. Without them, a denial would prove nothing. */
  readonly allowed: Calls
  readonly denied: Calls
}

export const AS_INTENDED = 'allowed and denied as intended'

/**
 * Makes every call under the probe's role. IAM is eventually consistent, so unexpected results are retried for up to 90
 * seconds.
 */
export async function attempt(
  context: CheckContext,
  probe: string,
  { allowed, denied }: Attempts,
): Promise<Finding> {
  const attempts = [
    ...Object.entries(allowed).map(([name, call]) => ({ name, call, wanted: 'allowed' })),
    ...Object.entries(denied).map(([name, call]) => ({ name, call, wanted: 'denied' })),
  ]
  const everWrong = new Set<string>()
  const tryAll = async (): Promise<{ name: string; answer: string; message: string }[]> => {
    const results = await invoke(
      context,
      probe,
      'call',
      attempts.map(({ call }) => call),
    )
    return attempts.flatMap(({ name, wanted }, index) => {
      const answer = answerOf(results[index])
      if (answer === wanted) return []
      everWrong.add(name)
      return { name, answer, message: results[index]?.message ?? '' }
    })
  }
  const wrong = await poll(context, { within: 90, every: 30 }, tryAll, ({ length }) => length === 0)
  if (wrong.length === 0) {
    const late = everWrong.size === 0 ? '' : `. Wrong at first: ${[...everWrong].join(', ')}`
    return {
      actual: AS_INTENDED,
      detail: `${Object.keys(allowed).length} allowed, ${Object.keys(denied).length} denied${late}`,
    }
  }
  const actual = wrong.map(({ name, answer }) => `${name}: ${answer}`).join(', ')
  const detail = [...new Set(wrong.map(({ message }) => message))].join(' ').trim()
  if (wrong.some(({ answer }) => answer === 'allowed' || answer === 'denied')) return { actual, detail }
  throw new CannotRun(`Calls failed for other reasons than permissions. ${actual}. ${detail}`)
}

/** DynamoDB returns these results only to an authorised caller. */
const AUTHORISED = /^(ok$|ConditionalCheckFailed|DuplicateItem)/

function answerOf(result: CallResult | undefined): string {
  const [code = 'no answer'] = result?.codes ?? []
  if (isDenial(code)) return 'denied'
  return AUTHORISED.test(code) ? 'allowed' : code
}

type ItemAction =
  | 'read'
  | 'put'
  | 'update'
  | 'delete'
  | 'batchWrite'
  | 'partiqlInsert'
  | 'partiqlUpdate'
  | 'partiqlDelete'
  | 'transactPut'
  | 'transactUpdate'
  | 'transactDelete'
  | 'transactCheck'

/** Picks calls that act on one item. */
export type ItemCalls = (...actions: readonly ItemAction[]) => Calls

/** The row has no shard, so the outbox ignores it even if a write that should be denied gets through. */
export function tableCalls(TableName: string, owner: string): { row: ItemCalls; aggregate: ItemCalls } {
  const on =
    (label: string, pk: string): ItemCalls =>
    (...actions) =>
      Object.fromEntries(
        actions.map((action) => [`${action} ${label}`, itemCalls(TableName, { pk, sk: action })[action]]),
      )
  return {
    row: on('row', `${PARTITION_PREFIX}Fixture#${owner}`),
    aggregate: on('aggregate', `AGGREGATE#${owner}`),
  }
}

function itemCalls(TableName: string, Key: ItemKey): Record<ItemAction, Call> {
  const item = { TableName, Key }
  const put = { TableName, Item: Key }
  const update = {
    ...item,
    UpdateExpression: 'SET obDetail = :text',
    ExpressionAttributeValues: { ':text': '{}' },
  }
  // The batch also writes an ordinary item, to check that one allowed key does not let a forbidden one through.
  const batch = [{ pk: `BESIDE#${Key.pk}`, sk: Key.sk }, Key].map((Item) => ({ PutRequest: { Item } }))
  const Parameters = [Key.pk, Key.sk]
  const inBatch = (Statement: string): Call => ({
    operation: 'BatchExecuteStatement',
    input: { Statements: [{ Statement, Parameters }] },
  })
  const transact = (part: object): Call => ({
    operation: 'TransactWriteItems',
    input: { TransactItems: [part] },
  })
  return {
    read: { operation: 'BatchGetItem', input: { RequestItems: { [TableName]: { Keys: [Key] } } } },
    put: { operation: 'PutItem', input: put },
    update: { operation: 'UpdateItem', input: update },
    delete: { operation: 'DeleteItem', input: item },
    batchWrite: { operation: 'BatchWriteItem', input: { RequestItems: { [TableName]: batch } } },
    partiqlInsert: {
      operation: 'ExecuteStatement',
      input: { Statement: `INSERT INTO "${TableName}" VALUE {'pk': ?, 'sk': ?}`, Parameters },
    },
    partiqlUpdate: inBatch(`UPDATE "${TableName}" SET "obClaims"=1 WHERE "pk"=? AND "sk"=?`),
    partiqlDelete: inBatch(`DELETE FROM "${TableName}" WHERE "pk"=? AND "sk"=?`),
    transactPut: transact({ Put: put }),
    transactUpdate: transact({ Update: update }),
    transactDelete: transact({ Delete: item }),
    transactCheck: transact({ ConditionCheck: { ...item, ConditionExpression: 'attribute_not_exists(pk)' } }),
  }
}
