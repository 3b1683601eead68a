import {
  createValidatedPolicy,
  type ValidatedPolicy,
  validateIdentityPolicy,
  validateResourcePolicy,
} from '@cloud-copilot/iam-policy'
import {
  anonymousPrincipal,
  isWildcardOnlyAction,
  type RequestAnalysis,
  runSimulation,
} from '@cloud-copilot/iam-simulate'
import type { AuthorisationDecision, AuthorisationRequest, Authoriser } from '../../../core/authoriser.js'
import { isRecord, type JsonRecord } from '../../../core/json.js'
import { matchesPattern } from '../grants.js'
import { DecisionKeys } from './decision-keys.js'

type Statement = AuthorisationRequest['identityStatements'][number]
type Validate = typeof validateIdentityPolicy
type PolicyDocument = object

/** The maximum number of cached decisions. */
const MAX_KEPT = 20_000

/**
 * Evaluates policies with an IAM simulator, which knows AWS's service authorization reference. An action, resource type
 * or condition key that AWS does not have causes an error instead of a denial.
 */
export function simulatedAuthoriser(): Authoriser {
  const policies = new Policies()
  const keys = new DecisionKeys()
  const kept = new Map<string, Promise<AuthorisationDecision>>()
  return {
    authorise: (request) => {
      const key = keys.of(request)
      const known = kept.get(key)
      if (known !== undefined) return known
      if (kept.size >= MAX_KEPT) kept.clear()
      const decision = evaluate(request, policies)
      kept.set(key, decision)
      return decision
    },
  }
}

async function evaluate(request: AuthorisationRequest, policies: Policies): Promise<AuthorisationDecision> {
  const { action, resource, accountId, identityStatements, resourceStatements, boundaryStatements } = request
  const single = singleValued(request)
  const wide = goneMappingOverride(action, resource) ?? (await wildcardOnlyOverride(action, resource))
  const policyOf = (statements: readonly Statement[], validate: Validate): PolicyDocument =>
    wide === undefined
      ? policies.of(statements, single, validate)
      : policyDocument(wide.resourceOf(withSingleValues(statements, single)))
  const result = await runSimulation(
    {
      request: {
        principal: principalOf(request),
        action,
        resource: { resource: wide?.resource ?? resource, accountId },
        contextVariables: contextOf(request),
      },
      identityPolicies:
        identityStatements.length === 0
          ? []
          : [{ name: 'identity', policy: policyOf(identityStatements, validateIdentityPolicy) }],
      resourcePolicy:
        resourceStatements.length === 0 ? undefined : policyOf(resourceStatements, validateResourcePolicy),
      ...(boundaryStatements === undefined
        ? {}
        : {
            permissionBoundaryPolicies: [
              { name: 'boundary', policy: policyOf(boundaryStatements, validateIdentityPolicy) },
            ],
          }),
      serviceControlPolicies: [],
      resourceControlPolicies: [],
    },
    {},
  )
  const asked = `${action} on ${resource}`
  if (result.resultType === 'error') throw new Error(`${asked}: ${JSON.stringify(result.errors)}`)
  const results = result.resultType === 'single' ? [result.result] : result.results
  const ignored = results.flatMap(({ ignoredContextKeys = [] }) => ignoredContextKeys)
  if (ignored.length > 0) throw new Error(`AWS does not supply ${ignored.join(', ')} for ${asked}`)
  const analyses = results.map(({ analysis }) => analysis)
  const matching = (kind: 'allowStatements' | 'denyStatements'): Statement[] =>
    analyses.flatMap((analysis) => matched(request, analysis, kind))
  if (result.overallResult === 'Allowed') return { allowed: true, allowedBy: matching('allowStatements') }
  const reason = result.overallResult === 'ExplicitlyDenied' ? 'explicit-deny' : implicitly(analyses)
  return { allowed: false, reason, allowedBy: [], deniedBy: matching('denyStatements') }
}

/** AWS blames the permissions boundary only if the other policies would allow the request. */
function implicitly(analyses: readonly RequestAnalysis[]): 'implicit-deny' | 'outside-boundary' {
  const isBoundary = analyses.some(
    ({ identityAnalysis, resourceAnalysis, permissionBoundaryAnalysis }) =>
      permissionBoundaryAnalysis?.result === 'ImplicitlyDenied' &&
      [identityAnalysis?.result, resourceAnalysis?.result].includes('Allowed'),
  )
  return isBoundary ? 'outside-boundary' : 'implicit-deny'
}

function principalOf({ principal }: AuthorisationRequest): string | typeof anonymousPrincipal {
  switch (principal.kind) {
    case 'anonymous':
      return anonymousPrincipal
    case 'service':
      return principal.name
    default:
      return principal.arn
  }
}

function contextOf({ context }: AuthorisationRequest): Record<string, string | string[]> {
  return Object.fromEntries(
    Object.entries(context).map(([key, value]) => [
      encryptionContextKey(key),
      typeof value === 'string' ? withoutLineEnds(value) : value.map(withoutLineEnds),
    ]),
  )
}

/**
 * Replaces line breaks, because the simulator's `*` does not match them and AWS's does. This is safe because no policy
 * here contains one.
 */
function withoutLineEnds(value: string): string {
  return value.replace(/[\n\r\u2028\u2029]/g, '\uFFFC')
}

/**
 * Builds one policy document. It drops the Sids, which must be unique, because the statements come from several
 * policies.
 */
function policyDocument(statements: readonly Statement[]): PolicyDocument {
  return {
    Version: '2012-10-17',
    Statement: statements.map(({ Sid: _sid, Condition: condition, ...statement }) => ({
      ...statement,
      ...(isRecord(condition) ? { Condition: withKnownKeys(condition) } : {}),
    })),
  }
}

function withKnownKeys(condition: JsonRecord): JsonRecord {
  return Object.fromEntries(
    Object.entries(condition).map(([operator, keyed]) => [
      operator,
      Object.fromEntries(
        Object.entries(isRecord(keyed) ? keyed : {}).map(([key, value]) => [
          encryptionContextKey(key),
          value,
        ]),
      ),
    ]),
  )
}

function singleValued({ context }: AuthorisationRequest): readonly string[] {
  return Object.entries(context)
    .filter(([, value]) => typeof value !== 'string' && value.length === 1)
    .map(([key]) => key.toLowerCase())
    .sort()
}

function matched(
  { identityStatements, resourceStatements, boundaryStatements = [] }: AuthorisationRequest,
  { identityAnalysis, resourceAnalysis, permissionBoundaryAnalysis }: RequestAnalysis,
  kind: 'allowStatements' | 'denyStatements',
): Statement[] {
  const given = [
    [identityAnalysis, identityStatements],
    [resourceAnalysis, resourceStatements],
    // An Allow in a boundary grants nothing, so only its Deny statements count.
    ...(kind === 'denyStatements' ? [[permissionBoundaryAnalysis, boundaryStatements] as const] : []),
  ] as const
  // The simulator counts from 1.
  return given.flatMap(([analysis, statements]) =>
    (analysis?.[kind] ?? []).flatMap(({ statement }): readonly Statement[] => {
      const own = statements[statement.index() - 1]
      return own === undefined ? [] : [own]
    }),
  )
}

/** Validates each policy once. It recognises a list of statements by object identity. */
class Policies {
  readonly #validated = new WeakMap<readonly Statement[], Map<string, ValidatedPolicy<{ name: string }>>>()

  /** @param single the condition keys whose value in the request is a list with one element */
  of(
    statements: readonly Statement[],
    single: readonly string[],
    validate: Validate,
  ): ValidatedPolicy<{ name: string }> {
    const variants = this.#validated.get(statements) ?? new Map<string, ValidatedPolicy<{ name: string }>>()
    this.#validated.set(statements, variants)
    const variant = single.join()
    const known = variants.get(variant)
    if (known !== undefined) return known
    const document = policyDocument(withSingleValues(statements, single))
    const validated = createValidatedPolicy(document, validate, { name: 'policy' })
    variants.set(variant, validated)
    return validated
  }
}

// Where the simulator differs from IAM, the functions below rewrite its input so that it gives IAM's answer.

type Condition = Readonly<Record<string, Readonly<Record<string, unknown>>>>

/**
 * IAM treats a list with one element as a single value, so `StringEquals` matches it without a set operator.
 * EventBridge's examples with `events:source` show this. The simulator never matches a list without a set operator, so
 * this adds the equivalent set operator to conditions on such keys.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-use-conditions.html
 */
function withSingleValues(statements: readonly Statement[], keys: readonly string[]): readonly Statement[] {
  if (keys.length === 0) return statements
  return statements.map((statement) => {
    const { Condition: condition } = statement as { readonly Condition?: Condition }
    return condition === undefined ? statement : { ...statement, Condition: rewritten(condition, keys) }
  })
}

function rewritten(condition: Condition, keys: readonly string[]): Condition {
  const operators: Record<string, Record<string, unknown>> = {}
  for (const [operator, keyed] of Object.entries(condition)) {
    for (const [key, values] of Object.entries(keyed)) {
      const isPlain = operator !== 'Null' && !operator.includes(':')
      const name = isPlain && keys.includes(key.toLowerCase()) ? setOperator(operator) : operator
      const already = operators[name] ?? {}
      if (key in already) throw new Error(`A statement has two ${name} conditions on ${key}`)
      operators[name] = { ...already, [key]: values }
    }
  }
  return operators
}

function setOperator(operator: string): string {
  return `${operator.includes('Not') ? 'ForAllValues' : 'ForAnyValue'}:${operator}`
}

interface WildcardOverride {
  readonly resource: string
  readonly resourceOf: (statements: readonly Statement[]) => readonly Statement[]
}

/**
 * Handles actions that have no resource type in AWS's reference, such as `ListStreams`. The simulator accepts only `*`
 * for them. But AWS's own tutorial grants `ListStreams` on a table's streams, and Lambda accepts such a role. So a
 * statement that matches the requested resource is treated as a statement on `*`.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Streams.Lambda.Tutorial.html
 */
async function wildcardOnlyOverride(action: string, resource: string): Promise<WildcardOverride | undefined> {
  const [service = '', name = ''] = action.split(':')
  if (resource === '*' || !(await isWildcardOnlyAction(service, name))) return undefined
  const overlaps = (pattern: unknown): boolean =>
    matchesPattern(String(pattern), resource) || matchesPattern(resource, String(pattern))
  return {
    resource: '*',
    resourceOf: (statements) =>
      statements.map((statement) =>
        [statement['Resource']].flat().some(overlaps) ? { ...statement, Resource: '*' } : statement,
      ),
  }
}

/**
 * The simulator reads a request on `*` as one on any resource, which a grant on one mapping would allow. For IAM, only a
 * statement on `*` matches it. So the other statements get a resource that is not a mapping.
 */
function goneMappingOverride(action: string, resource: string): WildcardOverride | undefined {
  if (resource !== '*' || !action.endsWith('EventSourceMapping')) return undefined
  return {
    resource,
    resourceOf: (statements) =>
      statements.map((statement) =>
        [statement['Resource'] ?? '*'].flat().includes('*')
          ? statement
          : { ...statement, Resource: 'arn:aws:s3:::none' },
      ),
  }
}

const ENCRYPTION_CONTEXT = /^kms:EncryptionContext:/i

/**
 * Renames an encryption context condition key, which ends in a user-defined name. The simulator only recognises such a
 * name after a slash, as in tags. So the key becomes a tag that no KMS key has, in both the request and the policies.
 * https://docs.aws.amazon.com/kms/latest/developerguide/conditions-kms.html#conditions-kms-encryption-context
 */
function encryptionContextKey(key: string): string {
  return ENCRYPTION_CONTEXT.test(key) ? `aws:ResourceTag/${key.replaceAll(':', '.')}` : key
}
