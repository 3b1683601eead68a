import { AwsSolutionsChecks, ServerlessChecks } from 'cdk-nag'
import type { IConstruct } from 'constructs'
import { vi } from 'vitest'

/** Each finding as `<path> <rule>`. */
export function findingsIn(scope: IConstruct): string[] {
  // cdk-nag reads a deprecated property of bus policies.
  vi.stubEnv('JSII_DEPRECATED', 'quiet')
  const violations = [new AwsSolutionsChecks(), new ServerlessChecks()].flatMap(
    (pack) => pack.validateScope(scope).violations,
  )
  vi.unstubAllEnvs()
  return violations.flatMap(({ ruleName, violatingResources }) =>
    violatingResources.map(({ constructPath }) => `${constructPath} ${ruleName}`),
  )
}
