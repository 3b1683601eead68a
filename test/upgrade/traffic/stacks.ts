import { Duration } from 'aws-cdk-lib'
import type { ITopic } from 'aws-cdk-lib/aws-sns'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'

export type PropsOf = (topic: ITopic) => TransactionalOutboxProps

/** An outbox that users of the last release have deployed. `set-up.ts` gives it a writer and three consumers. */
export interface UpgradedStack {
  readonly name: string
  readonly hasHourlyCheck: boolean
  readonly released: PropsOf
  /** The props after the changelog's steps. @default - the released props */
  readonly upgraded?: PropsOf
}

const source = 'shop.orders'

/** Each is upgraded and rolled back under traffic. */
export const STACKS: readonly UpgradedStack[] = [
  {
    name: "the README's stack",
    hasHourlyCheck: true,
    released: (topic) => ({ source, monitoring: { topic } }),
  },
  {
    name: "the guide's stack for production",
    hasHourlyCheck: true,
    released: (topic) => ({
      source,
      monitoring: { topic },
      tableProps: { deletionProtection: true },
      retention: Duration.days(14),
      archive: true,
      keepArchiveFor: Duration.days(365),
    }),
  },
  {
    name: "a stack that has kept an earlier release's defaults",
    hasHourlyCheck: false,
    released: () => ({
      compact: false,
      verify: false,
      ttlAttribute: 'expiresAt',
      retention: Duration.days(7),
      monitoring: { alarms: 'all' },
    }),
  },
]
