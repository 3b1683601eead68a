import { inspect } from 'node:util'
import { DescribeTableCommand } from '@aws-sdk/client-dynamodb'
import { type DynamoDBDocumentClient, type NativeAttributeValue, paginateScan } from '@aws-sdk/lib-dynamodb'
import { isOutboxKey, Outbox } from 'serverless-outbox'

type Item = Record<string, NativeAttributeValue>

interface CopyBackOptions {
  /** Give it the same options as your app's client. */
  readonly client: DynamoDBDocumentClient
  /** The live table. */
  readonly tableName: string
  /** The table that you have restored beside it. */
  readonly backupName: string
  readonly keys?: { readonly partitionKey: string; readonly sortKey?: string }
  /** Chooses those of your items in the copy that may be damaged. */
  readonly select: (old: Item) => boolean
  /** Returns the whole right item, or `live` to leave it alone. `live` is undefined if the item was deleted. */
  readonly repair: (old: Item, live: Item | undefined) => Item | undefined
  /** Also puts back the outbox's and the inbox's deleted items. Those that exist are never changed. */
  readonly withOutboxItems?: boolean
  /** Without this, the changes are only printed. */
  readonly write?: boolean
}

const show = (item?: Item): string =>
  inspect(item, { depth: null, sorted: true, maxArrayLength: null, maxStringLength: null })

export async function copyBack(options: CopyBackOptions): Promise<void> {
  const { client, tableName, backupName, keys, select, repair, withOutboxItems, write } = options
  const { partitionKey, sortKey } = keys ?? { partitionKey: 'pk', sortKey: 'sk' }
  const createdAt = async (TableName: string): Promise<number> =>
    Number((await client.send(new DescribeTableCommand({ TableName }))).Table?.CreationDateTime)
  if (tableName === backupName || (await createdAt(backupName)) < (await createdAt(tableName)))
    throw new Error('Set `backupName` to the copy, which is the newer table, and `tableName` to the live one')
  const outbox = new Outbox({ client, tableName, keys, source: 'repair' }) // It publishes nothing.
  let selected = 0
  let changed = 0
  for await (const { Items = [] } of paginateScan({ client }, { TableName: backupName }))
    for (const { obRevision: _, ...old } of Items) {
      if (!(partitionKey in old) || (sortKey && !(sortKey in old)))
        throw new Error(`Set \`keys\` to the names of the key attributes of ${backupName}`)
      const isYours = !isOutboxKey(old[partitionKey])
      if (isYours ? !select(old) : !withOutboxItems) continue
      if (String(old[partitionKey]).startsWith('OUTBOX-VERIFY#')) continue // Only `verify` may write it.
      selected += 1
      const Key = { [partitionKey]: old[partitionKey], ...(sortKey && { [sortKey]: old[sortKey] }) }
      const change = await outbox.transact(
        async (tx) => {
          const live = await tx.get({ Key })
          const before = show(live) // `repair` may change `live` itself.
          const right = isYours ? repair(old, live) : (live ?? old)
          if (!live && !right) console.log(`Stays missing from ${tableName}: ${show(Key)}`)
          if (!right || show(right) === before) return undefined
          if (write) tx.put({ Item: right })
          return `${before} becomes ${show(right)}`
        },
        { attempts: 5 },
      )
      if (change) console.log(`${++changed}: ${change}`)
    }
  if (selected === 0) throw new Error(`\`select\` chose no item of ${backupName}. Check both`)
  console.log(`Items ${write ? 'changed' : 'to change'}: ${changed}`)
}
