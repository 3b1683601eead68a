// The set-ups in which the scheduled check can fail, cost much more or see nothing. There, the app must decide about it.

import type { ITable } from 'aws-cdk-lib/aws-dynamodb'
import type { IRole } from 'aws-cdk-lib/aws-iam'
import { consumersOf, findDoubtfulConsumer, isDeployedWith } from './consumer-registry.js'
import type { NetworkProps } from './function.js'
import { countPolicies, MAX_POLICIES } from './grants/role-policies.js'
import { hasUngrantedKey } from './grants/verifiers.js'
import type { OperatedOutbox } from './interfaces.js'
import { finalProperty } from './synth/final-values.js'
import { tableResource } from './table/app-table.js'

/** For an outbox that has got the check by default. Call it at synth, because an app can still change its table. */
export function validateUnaskedCheck(outbox: OperatedOutbox, role: IRole, { vpc }: NetworkProps): string[] {
  const reasons = [
    ...(vpc === undefined
      ? []
      : [
          'In a VPC, every run fails unless it can reach CloudFormation and CloudWatch, through endpoints or NAT.',
        ]),
    ...(outbox.keys.sortKey === undefined
      ? ['The table has no sort key, so a run may have to scan it.']
      : []),
    ...listTableReasons(outbox.table),
    ...listRoleReasons(outbox, role),
  ]
  if (reasons.length === 0) return []
  return [
    `Expected \`verify: true\` or \`verify: false\`. An hourly check finds the events that a consumer has missed, but here it needs your decision. ${reasons.join(' ')} See docs/verify.md#when-synth-asks.`,
  ]
}

function listRoleReasons(outbox: OperatedOutbox, role: IRole): string[] {
  const handlers = consumersOf(outbox).flatMap((consumer) =>
    isDeployedWith(consumer, outbox) ? consumer.handler : [],
  )
  const encrypted = [outbox.relayFunction, outbox.sweeperFunction, outbox.redriveFunction, ...handlers].find(
    hasUngrantedKey,
  )
  const policies = countPolicies(role)
  const doubtful = findDoubtfulConsumer(outbox)
  return [
    ...(role.node.defaultChild === undefined
      ? [
          '`Role.customizeRoles` keeps this app from creating roles, so you must create two more, for the function and its schedule.',
        ]
      : []),
    ...(doubtful === undefined
      ? []
      : [
          `The consumer '${doubtful.node.path}' also fits another outbox with this source and bus name, and its stack attaches a policy to the check's role, so its deployment fails unless it is in this outbox's account. Set \`env\` on both stacks, and synth can tell.`,
        ]),
    ...(encrypted === undefined
      ? []
      : [
          `An aspect or an override encrypts the variables of '${encrypted.node.path}', so every run fails unless you let \`outbox.verifierFunction\` decrypt with that key.`,
        ]),
    ...(policies <= MAX_POLICIES
      ? []
      : [
          `Its role needs ${policies} managed policies for your consumers' stacks, so the deployment fails unless you raise IAM's quota of ${MAX_POLICIES}.`,
        ]),
  ]
}

const CAPACITY = 'the check adds an index write and reads for each event, which can throttle your writers'

function listTableReasons(table: ITable): string[] {
  const resource = tableResource(table)
  if (resource === undefined)
    return [`The table is imported, so synth cannot see its replicas or its capacity, and ${CAPACITY}.`]
  const replicas = finalProperty(resource, 'replicas')
  // A `Table` gets its replicas from custom resources.
  const isReplicated =
    (replicas !== undefined && !(Array.isArray(replicas) && replicas.length === 1)) ||
    table.node.children.some(({ node }) => node.id.startsWith('Replica'))
  return [
    ...(finalProperty(resource, 'billingMode') === 'PAY_PER_REQUEST'
      ? []
      : [`The table is provisioned, and ${CAPACITY}.`]),
    ...(isReplicated
      ? [
          "The table is replicated, so each Region pays for the added index write, and a run sees only its own Region's events.",
        ]
      : []),
  ]
}
