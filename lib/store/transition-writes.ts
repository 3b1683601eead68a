import type { UpdateCommandInput } from '@aws-sdk/lib-dynamodb'
import type { KeyNames } from '../environment.js'
import { ATTRIBUTE } from './layout.js'
import { keyAttributes, type RowKey } from './row.js'
import type { Operand, RowAttribute, Transition, TransitionValues, ValueName } from './transitions.js'

/** The values for a transition's parameters. Only the transition decides which ones, so a missing one does not compile. */
type Values<Name extends ValueName> = Pick<TransitionValues, NoInfer<Name>>

export interface TableLayout {
  readonly tableName: string
  readonly keys: KeyNames
  readonly ttlAttribute: string
}

export interface Statement {
  readonly Statement: string
  readonly Parameters: (string | number)[]
}

/** Whether the transition is sent as PartiQL, in a batch. */
export function isStatement(transition: Transition): boolean {
  return transition.byUpdateItem !== true
}

/**
 * Turns transitions into PartiQL UPDATE or DELETE statements for one table, which DynamoDB accepts in batches. The
 * WHERE clause contains both the key and the conditions. If it does not match, DynamoDB returns ConditionalCheckFailed
 * and changes nothing. An UPDATE of a missing row fails in the same way, but a DELETE of a missing row succeeds.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/ql-reference.update.html
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/ql-reference.delete.html
 */
export class TransitionStatements {
  readonly #table: TableLayout
  /** Caches each transition's statement, because it is the same for all rows and a batch can have up to 10,000. */
  readonly #texts: Map<Transition, string> = new Map()

  constructor(table: TableLayout) {
    this.#table = table
  }

  of<Name extends ValueName>(transition: Transition<Name>, key: RowKey, values: Values<Name>): Statement {
    const text = this.#texts.get(transition) ?? statementText(transition, this.#table)
    this.#texts.set(transition, text)
    return { Statement: text, Parameters: parameters(transition, key, values, this.#table) }
  }
}

function statementText(transition: Transition, table: TableLayout): string {
  const { partitionKey, sortKey } = table.keys
  const name = (attribute: RowAttribute): string => quote(attributeName(attribute, table))
  const set = Object.keys(transition.set).map((attribute) => `${name(attribute as RowAttribute)}=?`)
  // DynamoDB accepts `REMOVE a REMOVE b`, but rejects `REMOVE a, b`.
  const remove = (transition.remove ?? []).map((attribute) => ` REMOVE ${name(attribute)}`).join('')
  const identity = [partitionKey, ...(sortKey === undefined ? [] : [sortKey])].map(
    (attribute) => `${quote(attribute)}=?`,
  )
  const conditions = transition.when.map((clause) =>
    'equals' in clause
      ? `${name(clause.attribute)}=?`
      : `${name(clause.attribute)} IN [${clause.isOneOf.map(() => '?').join(', ')}]`,
  )
  const what =
    transition.deletes === true
      ? `DELETE FROM ${quote(table.tableName)}`
      : `UPDATE ${quote(table.tableName)} SET ${set.join(', ')}${remove}`
  return `${what} WHERE ${[...identity, ...conditions].join(' AND ')}`
}

/** Returns the values for the statement's `?` placeholders, in order. */
function parameters<Name extends ValueName>(
  transition: Transition<Name>,
  key: RowKey,
  values: Values<Name>,
  { keys }: TableLayout,
): (string | number)[] {
  const all = Object.values(transition.set).map((operand) => operandValue(operand, values))
  all.push(key.partition)
  if (keys.sortKey !== undefined) all.push(key.sort ?? '')
  for (const clause of transition.when) {
    if ('equals' in clause) all.push(operandValue(clause.equals, values))
    else all.push(...clause.isOneOf)
  }
  return all
}

/** The name of an attribute in this table. */
function attributeName(attribute: RowAttribute, { ttlAttribute }: TableLayout): string {
  return attribute === 'ttl' ? ttlAttribute : ATTRIBUTE[attribute]
}

function operandValue<Name extends ValueName>(operand: Operand<Name>, values: Values<Name>): string | number {
  return 'literal' in operand ? operand.literal : values[operand.parameter]
}

function quote(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}

/**
 * Builds the UpdateItem request for one row's transition. The condition always checks the status, so the update never
 * creates a missing row.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Expressions.UpdateExpressions.html
 */
export function transitionUpdate<Name extends ValueName>(
  transition: Transition<Name>,
  key: RowKey,
  values: Values<Name>,
  table: TableLayout,
): UpdateCommandInput {
  const names: Record<string, string> = {}
  const bound: Record<string, string | number> = {}
  const name = (attribute: RowAttribute): string => {
    names[`#${attribute}`] = attributeName(attribute, table)
    return `#${attribute}`
  }
  const bind = (value: string | number): string => {
    const placeholder = `:v${Object.keys(bound).length}`
    bound[placeholder] = value
    return placeholder
  }

  const set = (Object.entries(transition.set) as [RowAttribute, Operand<Name>][]).map(
    ([attribute, operand]) => `${name(attribute)} = ${bind(operandValue(operand, values))}`,
  )
  const remove = (transition.remove ?? []).map(name)
  const conditions = transition.when.map((clause) =>
    'equals' in clause
      ? `${name(clause.attribute)} = ${bind(operandValue(clause.equals, values))}`
      : `${name(clause.attribute)} IN (${clause.isOneOf.map(bind).join(', ')})`,
  )
  return {
    TableName: table.tableName,
    Key: keyAttributes(key, table.keys),
    UpdateExpression: `SET ${set.join(', ')}${remove.length > 0 ? ` REMOVE ${remove.join(', ')}` : ''}`,
    ConditionExpression: conditions.join(' AND '),
    ExpressionAttributeNames: names,
    ExpressionAttributeValues: bound,
  }
}
