// What the guard of `tx.get` needs from a caller's update expression. It takes no parser, because an expression has no
// literals, and the names of its four clauses cannot be used as attribute names. DynamoDB checks the syntax.
// https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Expressions.UpdateExpressions.html

import type { Update } from '@aws-sdk/client-dynamodb'

/** The keyword, but not `#set`, `:set` or `asset`. */
const SET_KEYWORD = /(?<![\w#:])SET\b/i

/** A word with the signs that tell its kind: `.member`, `[index`, `:value`, `function(`, `#name` or `name`. */
const WORD = /(?:[.[]\s*)?[#:]?\w+(?:\s*\()?/g
const NAME = /^#?\w+$/
const CLAUSE = /^(?:SET|REMOVE|ADD|DELETE)$/i

/** The top-level attributes that an update writes or reads. For `SET a.b = c`, those are `a` and `c`. */
export function namedAttributes({ UpdateExpression, ExpressionAttributeNames }: Update): string[] {
  const names = new Map(Object.entries(ExpressionAttributeNames ?? {}))
  return (UpdateExpression?.match(WORD) ?? [])
    .filter((word) => NAME.test(word) && !CLAUSE.test(word))
    .map((word) => names.get(word) ?? word)
}

/** An expression may have only one SET clause, so the assignment joins an existing one. */
export function addAssignment(expression: string, assignment: string): string {
  return SET_KEYWORD.test(expression)
    ? expression.replace(SET_KEYWORD, `SET ${assignment},`)
    : `SET ${assignment} ${expression}`
}
