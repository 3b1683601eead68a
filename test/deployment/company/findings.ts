// What cdk-nag finds in the company's app. One finding that the company has not acknowledged fails its synth.

import { type CfnResource, Stack } from 'aws-cdk-lib'
import { AccountRootPrincipal, Group, ManagedPolicy, Policy, Role } from 'aws-cdk-lib/aws-iam'
import { AwsSolutionsChecks, ServerlessChecks } from 'cdk-nag'
import type { IConstruct } from 'constructs'
import type * as Constructs from 'serverless-outbox/cdk'
import { vi } from 'vitest'
import { buildCompanyApp, type Features } from './app.js'

/** Each finding as `<path> <rule>`, by cdk-nag's major version. */
export interface Findings {
  readonly 2: readonly string[]
  readonly 3: readonly string[]
}

/** The app with one consumer, and with every kind of grantee. Each gets the grants that the release has. */
export function companyFindings(
  constructs: typeof Constructs,
  release: typeof Constructs,
  features: Features,
): Findings {
  const shape = { ...features, consumers: 1, operated: 1, parameters: 0 }
  const { app, operations, outbox, consumers } = buildCompanyApp(constructs, shape)
  const role = new Role(operations, 'Privacy', { assumedBy: new AccountRootPrincipal() })
  const grantees = [
    role,
    new Group(operations, 'Support'),
    new ManagedPolicy(operations, 'Managed'),
    new Policy(Stack.of(outbox), 'Inline', {
      roles: [Role.fromRoleName(Stack.of(outbox), 'Audit', 'Audit')],
    }),
  ]
  for (const grantee of grantees)
    for (const grant of ['grantOperate', 'grantErase'] as const) {
      if (grant in release.TransactionalOutbox.prototype) outbox[grant](grantee)
      if (grant in release.OutboxConsumer.prototype) consumers[0]?.[grant](grantee)
    }
  app.synth()
  return findingsIn(app)
}

/** Both versions have the same rules. They differ in where they look for exceptions. */
export function findingsIn(scope: IConstruct): Findings {
  return { 2: check(scope, isSuppressed), 3: check(scope) }
}

function check(scope: IConstruct, isAcknowledged?: typeof isSuppressed): string[] {
  // cdk-nag reads a deprecated property of bus policies.
  vi.stubEnv('JSII_DEPRECATED', 'quiet')
  const violations = [new AwsSolutionsChecks(), new ServerlessChecks()].flatMap(
    (pack) =>
      Object.assign(pack, isAcknowledged && ({ isAcknowledged } as object)).validateScope(scope).violations,
  )
  vi.unstubAllEnvs()
  return violations.flatMap(({ ruleName, violatingResources }) =>
    violatingResources.map(({ constructPath }) => `${constructPath} ${ruleName}`),
  )
}

/** Version 2 reads the resource's own metadata, and none of its parents'. */
function isSuppressed(resource: CfnResource, rule: string): boolean {
  const suppressions: { id: string; applies_to?: string[] }[] =
    resource.getMetadata('cdk_nag')?.rules_to_suppress ?? []
  return suppressions.some(
    ({ id, applies_to }) => applies_to?.some((finding) => `${id}[${finding}]` === rule) ?? id === rule,
  )
}
