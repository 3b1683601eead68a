// No condition can say "no other attributes". So every write through `tx` that could add one gives its item a new
// revision, which the guard of `tx.get` compares. docs/decisions/0041-reads-in-a-transaction.md says why it is random.

import { randomUUID } from 'node:crypto'
import type { TransactWriteItem } from '@aws-sdk/client-dynamodb'
import { isOutboxItem } from '../outbox-items.js'
import type { TransactItem } from '../transact-item.js'
import { addAssignment, canAddAttribute, namedAttributes, withoutActionsOn } from '../update-expression.js'

export const REVISION = 'obRevision'

/** Not a counter, which would start again if the item were deleted and created. Node buffers the bytes of its UUIDs. */
export function newRevision(): string {
  return randomUUID().slice(-12)
}

/** For a write whose item was not read. The guard sets the revision of the others. */
export function withRevision(action: TransactItem, revision: string): TransactItem {
  const { Put, Update } = action
  // The package's own items have fixed formats, and the inbox writes some of them through `tx`.
  if (Put?.Item !== undefined && !isOutboxItem(Put.Item))
    return { Put: { ...Put, Item: { ...Put.Item, [REVISION]: revision } } }
  if (Update === undefined) return action
  // An update that only removes is noticed by the values that it changes. With a SET, it would create a missing item.
  // But removing the revision would hide earlier writes from a transaction that read the item before it had one.
  if (!canAddAttribute(Update.UpdateExpression ?? '') && !namedAttributes(Update).includes(REVISION))
    return action
  const {
    UpdateExpression = '',
    ExpressionAttributeValues: values,
    ...rest
  } = withoutActionsOn(Update, REVISION)
  let placeholder = `:${REVISION}`
  while (values !== undefined && placeholder in values) placeholder += '_'
  return {
    Update: {
      ...rest,
      UpdateExpression: addAssignment(UpdateExpression, `${REVISION} = ${placeholder}`),
      ExpressionAttributeValues: { ...values, [placeholder]: revision },
    },
  }
}

/** A sent write as its caller sees it. */
export function withoutRevision(action: TransactWriteItem): TransactWriteItem {
  const { Put, Update } = action
  if (Update !== undefined && canAddAttribute(Update.UpdateExpression ?? ''))
    return { Update: withoutActionsOn(Update, REVISION) }
  if (Put?.Item === undefined) return action
  const { [REVISION]: _, ...Item } = Put.Item
  return { Put: { ...Put, Item } }
}
