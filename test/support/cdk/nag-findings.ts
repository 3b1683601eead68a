import type { CfnResource } from 'aws-cdk-lib'
import { AwsSolutionsChecks, ServerlessChecks } from 'cdk-nag'
import type { IConstruct } from 'constructs'
import { vi } from 'vitest'

/** Each finding as `<path> <rule>`, by cdk-nag's major version. */
interface Findings {
  readonly 2: readonly string[]
  readonly 3: readonly string[]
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
