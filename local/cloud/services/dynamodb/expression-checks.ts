// dynoxide 1.2.1 needs two checks in front of it. Its releases from 1.3.0 on may make them unnecessary. After an update,
// remove each one, and see whether expression-checks.int.test.ts still passes.
//
// 1. A character outside ASCII in an expression can crash the engine, so we refuse it first.
// 2. In a transaction, dynoxide skips many of the checks that it makes for UpdateItem. So we first send each action's
//    expressions as an UpdateItem for a table that does not exist. The engine checks them before it looks for the table,
//    and this dry run cannot write anything.

import { AwsError } from '../../core/errors.js'
import { asRecord, type JsonRecord, parseJson, recordsIn } from '../../core/json.js'
import { errorResponse } from '../../gateway/error-response.js'
import { callEngine, type DynamoDbEngine } from './dynamodb-engine.js'

type Forward = DynamoDbEngine['forward']

const NOT_ASCII = /\P{ASCII}/u
const MISSING_ITEM: JsonRecord = { TableName: 'no-such-table.local-cloud', Key: { id: { S: '-' } } }
/** How many dry runs that have passed are remembered. */
const MAX_REMEMBERED = 1000
/** A pair of parentheses without another pair inside it. */
const INNERMOST_PARENTHESES = /\([^()]*\)/g
/** Outside parentheses, a name after a keyword or a comma is an attribute that the update writes. */
const WRITTEN_NAME = /(?:(?<![\w#:.])(?:SET|REMOVE|ADD|DELETE)\b|,)\s*(#?\w+)/gi

/** Refuses a wrong expression as DynamoDB does: with a ValidationException, before any condition is evaluated. */
export function withExpressionChecks(forward: Forward): Forward {
  const engine = { forward }
  /** The dry runs without values that have passed. Most actions, such as the put of an event, repeat one of a few. */
  const passed = new Set<string>()

  return async (headers, body) => {
    const input = asRecord(parseJson(body.toString('utf8')))
    const actions = recordsIn(recordsIn(input['TransactItems']).flatMap(Object.values))
    const batchReads = recordsIn(Object.values(asRecord(input['RequestItems'])))
    let mistake = findNonAscii([input, ...actions, ...batchReads])
    if (String(headers['x-amz-target']).endsWith('.TransactWriteItems'))
      for (const action of actions) mistake ??= (await dryRun(action)) ?? (await findKeyUpdate(action))
    if (mistake === undefined) return forward(headers, body)
    return errorResponse(new AwsError('ValidationException', mistake), 'json-1.0', 'dynamodb')
  }

  /** Returns the engine's message if it refuses the action's expressions. */
  async function dryRun({ Item: _, ...action }: JsonRecord): Promise<string | undefined> {
    // The engine checks the placeholders of a condition only if there is an update expression too.
    const input: JsonRecord = { UpdateExpression: 'REMOVE nothing', ...action, ...MISSING_ITEM }
    const text = 'ExpressionAttributeValues' in input ? undefined : JSON.stringify(input)
    if (text !== undefined && passed.has(text)) return undefined
    const error = await callEngine(engine, 'UpdateItem', input).catch((thrown: unknown) => thrown)
    // The transaction itself reports any other failure.
    if (!(error instanceof AwsError)) return undefined
    if (error.code === 'ValidationException')
      return error.message.replace(/^1 validation error detected: /, '')
    if (text !== undefined && error.code === 'ResourceNotFoundException') {
      if (passed.size >= MAX_REMEMBERED) passed.clear()
      passed.add(text)
    }
    return undefined
  }

  /** A dry run cannot find an update of a key attribute, because it has no table. */
  async function findKeyUpdate(action: JsonRecord): Promise<string | undefined> {
    const { TableName, Key } = action
    const name = writtenAttributes(action).find((written) => Object.hasOwn(asRecord(Key), written))
    if (name === undefined) return undefined
    // If the table is missing or has another key, the transaction itself reports that.
    const found = await callEngine(engine, 'GetItem', { TableName, Key }).catch(() => undefined)
    return (
      found &&
      `One or more parameter values were invalid: Cannot update attribute ${name}. This attribute is part of the key`
    )
  }
}

/** Looks only at each part's own fields, because an item or a map of placeholders may have any names and values. */
function findNonAscii(parts: readonly JsonRecord[]): string | undefined {
  for (const [field, value] of parts.flatMap(Object.entries)) {
    if (!field.endsWith('Expression') || typeof value !== 'string') continue
    const [character] = NOT_ASCII.exec(value) ?? []
    if (character === undefined) continue
    // The code point identifies a character that you cannot see, such as a no-break space.
    const codePoint = character.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')
    return (
      `Invalid ${field}: Syntax error; token: "${character}" (U+${codePoint}). An expression can have only ASCII ` +
      "characters. If this one is part of an attribute's name, use a #placeholder and ExpressionAttributeNames."
    )
  }
  return undefined
}

/** The top-level attributes that a valid update expression writes. */
function writtenAttributes({ UpdateExpression, ExpressionAttributeNames }: JsonRecord): string[] {
  const names = asRecord(ExpressionAttributeNames)
  return [...withoutParentheses(String(UpdateExpression ?? '')).matchAll(WRITTEN_NAME)].map(
    ([, name = '']) => (name.startsWith('#') ? String(names[name]) : name),
  )
}

/** Drops everything in parentheses, because an update only reads a function's arguments. */
function withoutParentheses(expression: string): string {
  const rest = expression.replace(INNERMOST_PARENTHESES, ' ')
  return rest === expression ? rest : withoutParentheses(rest)
}
