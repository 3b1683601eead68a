import { Duration } from 'aws-cdk-lib'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'

/** An outbox that users of the last release have deployed. `set-up.ts` gives it a writer and three consumers. */
export interface UpgradedStack {
  readonly name: string
  readonly props: TransactionalOutboxProps
  /** The props that the changelog's upgrade steps add or change. @default - none */
  readonly upgradeSteps?: TransactionalOutboxProps
}

/** Each is upgraded and rolled back under traffic. */
export const STACKS: readonly UpgradedStack[] = [
  { name: 'a stack with an archive', props: { source: 'shop', archive: true, retention: Duration.days(2) } },
]
