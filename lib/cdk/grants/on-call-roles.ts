// Remembers which roles have `grantOnCall`, so that another grant need not repeat their rights.

import type { IGrantable, IPrincipal, IRole } from 'aws-cdk-lib/aws-iam'
import type { IConstruct } from 'constructs'
import { consumersOf, isDeployedWith } from '../consumer-registry.js'
import type { OperatedOutbox } from '../interfaces.js'

const outboxesOf = new WeakMap<IPrincipal, readonly OperatedOutbox[]>()

export function noteOnCall({ grantPrincipal }: IRole, outbox: OperatedOutbox): void {
  outboxesOf.set(grantPrincipal, [...(outboxesOf.get(grantPrincipal) ?? []), outbox])
}

/** Whether an earlier call of `grantOnCall` covers this outbox or consumer. */
export function isOnCallFor({ grantPrincipal }: IGrantable, owner: IConstruct): boolean {
  return (outboxesOf.get(grantPrincipal) ?? []).some(
    (outbox) =>
      outbox === owner || (consumersOf(outbox).some((one) => one === owner) && isDeployedWith(owner, outbox)),
  )
}
