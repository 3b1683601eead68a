import { Injectable } from '@nestjs/common'
import { OutboxUnitOfWork, type Transaction } from 'serverless-outbox'

export interface Account {
  readonly customerId: string
  points: number
}

@Injectable()
export class AccountsRepository {
  private readonly loadedIn = new WeakMap<Account, Transaction>()

  constructor(private readonly unit: OutboxUnitOfWork) {}

  async find(customerId: string): Promise<Account | undefined> {
    const tx = this.unit.current()
    const account = await tx.get<Account>({ Key: keyOf(customerId) })
    if (account !== undefined) this.loadedIn.set(account, tx)
    return account
  }

  /** An account that this transaction did not load must be new, so a stale copy overwrites nothing. */
  save(account: Account): void {
    const tx = this.unit.current()
    const isLoaded = this.loadedIn.get(account) === tx
    tx.put({
      Item: { ...account, ...keyOf(account.customerId) },
      ...(!isLoaded && { ConditionExpression: 'attribute_not_exists(pk)' }),
    })
  }
}

function keyOf(customerId: string): { pk: string; sk: string } {
  return { pk: `CUSTOMER#${customerId}`, sk: 'ACCOUNT' }
}
