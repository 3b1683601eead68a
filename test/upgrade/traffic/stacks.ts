import { Duration } from 'aws-cdk-lib'
import type { ITopic } from 'aws-cdk-lib/aws-sns'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'

export type PropsOf = (topic: ITopic) => TransactionalOutboxProps

/** An outbox that users of the last release have deployed. `set-up.ts` gives it a writer and three consumers. */
export interface UpgradedStack {
  readonly name: string
  readonly released: PropsOf
  /** The props after the changelog's first step, which keeps the last release's behaviour. */
  readonly upgraded: PropsOf
  /** The props without those that the changelog then says to remove. */
  readonly tidied: PropsOf
}

const source = 'shop.orders'
const ttlAttribute = 'expiresAt'

const production: TransactionalOutboxProps = {
  source,
  verify: { hourly: true, memorySize: 512 },
  tableProps: { deletionProtection: true },
  retention: Duration.days(14),
  archive: true,
  keepArchiveFor: Duration.days(365),
}

const recommended: PropsOf = (topic) => ({ compact: true, monitoring: { topic, alarms: 'recommended' } })

/** Each is upgraded and rolled back under traffic. */
export const STACKS: readonly UpgradedStack[] = [
  {
    name: 'the default stack',
    released: () => ({}),
    upgraded: () => ({ ttlAttribute, retention: Duration.days(7), monitoring: { alarms: 'all' } }),
    tidied: (topic) => ({ ttlAttribute, monitoring: { topic } }),
  },
  {
    name: "the README's stack",
    released: (topic) => ({ source, ...recommended(topic) }),
    upgraded: (topic) => ({ source, ...recommended(topic), ttlAttribute, retention: Duration.days(7) }),
    tidied: (topic) => ({ source, ttlAttribute, monitoring: { topic } }),
  },
  {
    name: "the guide's stack for production",
    released: (topic) => ({ ...production, ...recommended(topic) }),
    upgraded: (topic) => ({ ...production, ...recommended(topic), ttlAttribute }),
    tidied: (topic) => ({ ...production, ttlAttribute, monitoring: { topic } }),
  },
]
