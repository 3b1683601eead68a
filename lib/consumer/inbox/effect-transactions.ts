import { OutboxError } from '../../errors.js'
import type { OutboxEvent } from '../../event/define-event.js'
import { type CommitOptions, commit } from '../../outbox/commit.js'
import { fillTransaction } from '../../outbox/running-transactions.js'
import { Transaction } from '../../outbox/transaction.js'

export type Transact = (work: (tx: Transaction) => Promise<void>) => Promise<void>

/** Runs transactions for a consumer that has no outbox. `tx.publish` throws, because nothing would deliver the event. */
export function effectTransactions(options: CommitOptions): Transact {
  return async (work) => {
    const tx = new EffectTransaction(options.tableName)
    await fillTransaction(options, tx, work)
    await commit(tx, [], options)
  }
}

class EffectTransaction extends Transaction {
  override publish(..._events: readonly OutboxEvent[]): void {
    throw new OutboxError(
      'NO_TRANSACTION',
      'The consumer has no outbox to deliver the event: pass `{ outbox: Outbox.fromEnvironment() }` to `createConsumer` after ' +
        'the handlers (in the older form, inside `inbox`), and give the function `outbox.grantWrite`. ' +
        'In `recordConsumer`, also pass a function that returns the handlers',
      { path: 'inbox.outbox' },
    )
  }
}
