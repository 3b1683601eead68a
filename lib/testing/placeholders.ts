import type { TransactWriteItem } from '@aws-sdk/client-dynamodb'
import { warnOnce } from '../util/warn-once.js'

const PLACEHOLDER = /[:#]\w+/g

/** DynamoDB rejects a write unless it defines exactly the placeholders that its expressions use. */
export function warnOfUnmatchedPlaceholders({
  Put,
  Update,
  Delete,
  ConditionCheck,
}: TransactWriteItem): void {
  const write = Put ?? Update ?? Delete ?? ConditionCheck
  const used = new Set([Update?.UpdateExpression, write?.ConditionExpression].join(' ').match(PLACEHOLDER))
  const defined = new Set(
    Object.keys({ ...write?.ExpressionAttributeNames, ...write?.ExpressionAttributeValues }),
  )
  for (const name of used) {
    const member = name.startsWith('#') ? 'ExpressionAttributeNames' : 'ExpressionAttributeValues'
    if (!defined.has(name)) warn(`uses \`${name}\` without defining it. Add it to \`${member}\``)
  }
  const fix =
    write?.ConditionExpression === undefined
      ? 'Add the `ConditionExpression` if you forgot it, or else remove the placeholder'
      : 'Use it in an expression, or remove it'
  for (const name of defined) if (!used.has(name)) warn(`defines \`${name}\` without using it. ${fix}`)
}

function warn(mistake: string): void {
  warnOnce('OUTBOX_UNMATCHED_PLACEHOLDER', `DynamoDB would reject a write that ${mistake}`)
}
