import { requiredValues, writtenValues } from './conditions.js'
import {
  afterBrackets,
  isSymbol,
  literal,
  nameOf,
  notWellFormed,
  type PartiqlToken,
  partiqlTokens,
  upper,
} from './tokens.js'

export type PartiqlVerb = 'Select' | 'Insert' | 'Update' | 'Delete'

/** The parts of a statement that the permission check needs. */
export interface PartiqlStatement {
  readonly verb: PartiqlVerb
  readonly table: string
  readonly index?: string
  readonly attributes: readonly string[]
  /** True for `SELECT *`. */
  readonly selectsAll: boolean
  /** `ALL_OLD` for `RETURNING ALL OLD *`. */
  readonly returnValues?: string
  /** The statement's values for the key: from the item of an INSERT, otherwise the ones that WHERE requires. */
  readonly valuesOf: (key: string) => readonly unknown[]
}

const VERBS: ReadonlyMap<string, PartiqlVerb> = new Map([
  ['SELECT', 'Select'],
  ['INSERT', 'Insert'],
  ['UPDATE', 'Update'],
  ['DELETE', 'Delete'],
])

/** The keywords that may follow the table. An engine may treat anything else as the end of the statement. */
const AFTER_TABLE: Readonly<Record<PartiqlVerb, readonly string[]>> = {
  Select: ['WHERE', 'ORDER'],
  Insert: ['VALUE'],
  Update: ['SET', 'REMOVE'],
  Delete: ['WHERE'],
}

const RETURN_VALUES: ReadonlyMap<string, string> = new Map([
  ['ALL OLD', 'ALL_OLD'],
  ['ALL NEW', 'ALL_NEW'],
  ['MODIFIED OLD', 'UPDATED_OLD'],
  ['MODIFIED NEW', 'UPDATED_NEW'],
])

/**
 * Parses as much of a statement as the permission check needs.
 * @param parameters attribute values for the statement's question marks
 * @throws AwsError ValidationException
 */
export function parsePartiql(statement: string, parameters: readonly unknown[]): PartiqlStatement {
  const { body, returnValues } = withoutReturning(withoutExists(partiqlTokens(statement)))
  const verb = VERBS.get(upper(body[0]))
  if (verb === undefined) throw notWellFormed()
  const tableAt = tableIndex(body, verb)
  const table = nameOf(body[tableAt])
  const indexAt = isSymbol(body[tableAt + 1], '.') ? tableAt + 2 : undefined
  const index = indexAt === undefined ? undefined : nameOf(body[indexAt])
  const rest = (indexAt ?? tableAt) + 1
  const isEnd = rest === body.length && verb !== 'Insert'
  if (table === undefined || (indexAt !== undefined && index === undefined)) throw notWellFormed()
  if (!isEnd && !AFTER_TABLE[verb].includes(upper(body[rest]))) throw notWellFormed()
  const target = {
    verb,
    table,
    selectsAll: body.slice(0, tableAt).some((token) => isSymbol(token, '*')),
    ...(index === undefined ? {} : { index }),
    ...(returnValues === undefined ? {} : { returnValues }),
  }
  if (verb === 'Insert') {
    const item = insertedItem(body.slice(rest))
    return {
      ...target,
      attributes: [...item.keys()],
      valuesOf: (key) => insertedValues(item, key, parameters),
    }
  }
  const where = uniqueKeywordIndex(body, 'WHERE')
  const conditions = where === undefined ? [] : body.slice(where + 1)
  return {
    ...target,
    attributes: [...attributesOf(body.slice(0, tableAt)), ...attributesOf(body.slice(rest))],
    valuesOf: (key) => (verb === 'Select' ? requiredValues : writtenValues)(conditions, key, parameters),
  }
}

/** Unwraps a transaction's condition check: `EXISTS(SELECT …)`. */
function withoutExists(tokens: readonly PartiqlToken[]): readonly PartiqlToken[] {
  const isCheck = upper(tokens[0]) === 'EXISTS' && isSymbol(tokens[1], '(') && isSymbol(tokens.at(-1), ')')
  return isCheck ? tokens.slice(2, -1) : tokens
}

function withoutReturning(tokens: readonly PartiqlToken[]): {
  readonly body: readonly PartiqlToken[]
  readonly returnValues?: string
} {
  const at = uniqueKeywordIndex(tokens, 'RETURNING')
  if (at === undefined) return { body: tokens }
  const returnValues = RETURN_VALUES.get(`${upper(tokens[at + 1])} ${upper(tokens[at + 2])}`)
  if (returnValues === undefined || !isSymbol(tokens[at + 3], '*') || tokens.length !== at + 4)
    throw notWellFormed()
  return { body: tokens.slice(0, at), returnValues }
}

/** The position of the table name. It follows UPDATE, the INTO of an INSERT, or FROM in the other statements. */
function tableIndex(tokens: readonly PartiqlToken[], verb: PartiqlVerb): number {
  if (verb === 'Update') return 1
  const before = uniqueKeywordIndex(tokens, verb === 'Insert' ? 'INTO' : 'FROM')
  if (before === undefined || (verb !== 'Select' && before !== 1)) throw notWellFormed()
  return before + 1
}

/** The position of the keyword. A repeated keyword is rejected, because an engine could use the other occurrence. */
function uniqueKeywordIndex(tokens: readonly PartiqlToken[], keyword: string): number | undefined {
  const places = [...tokens.keys()].filter((at) => upper(tokens[at]) === keyword)
  if (places.length > 1) throw notWellFormed(`${keyword} appears more than once`)
  return places[0]
}

/** The first name of each path. Function names are left out. */
function attributesOf(tokens: readonly PartiqlToken[]): readonly string[] {
  return tokens.flatMap((token, at) => {
    const name = nameOf(token)
    const isPart = isSymbol(tokens[at - 1], '.') || isSymbol(tokens[at + 1], '(')
    return name === undefined || isPart ? [] : [name]
  })
}

/** @throws AwsError ValidationException if the key's value is not a literal */
function insertedValues(
  item: ReadonlyMap<string, readonly PartiqlToken[]>,
  key: string,
  parameters: readonly unknown[],
): readonly unknown[] {
  const value = item.get(key)
  if (value === undefined) return []
  const known = value.length === 1 ? literal(value[0], parameters) : undefined
  if (known === undefined) throw notWellFormed(`The value of '${key}' is not a literal`)
  return [known]
}

/**
 * Parses the struct that an INSERT writes, and returns the tokens of each top-level member's value. A struct with a
 * duplicate member is rejected, because an engine would keep only one of the two.
 * @param tokens the tokens from VALUE on
 * @throws AwsError ValidationException
 */
function insertedItem(tokens: readonly PartiqlToken[]): ReadonlyMap<string, readonly PartiqlToken[]> {
  const members = new Map<string, readonly PartiqlToken[]>()
  const isStruct = isSymbol(tokens[1], '{') && isSymbol(tokens.at(-1), '}')
  if (!isStruct || afterBrackets(tokens, 1) !== tokens.length) throw notWellFormed()
  const end = tokens.length - 1
  for (let at = 2; at < end;) {
    const name = tokens[at]
    if (name?.kind !== 'text' || !isSymbol(tokens[at + 1], ':')) throw notWellFormed()
    if (members.has(name.value)) throw notWellFormed(`The member '${name.value}' appears twice`)
    const from = at + 2
    at = from
    while (at < end && !isSymbol(tokens[at], ',')) at = afterBrackets(tokens, at)
    members.set(name.value, tokens.slice(from, at))
    at += 1
  }
  return members
}
