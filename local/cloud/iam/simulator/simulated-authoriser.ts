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
import { isRecord, type JsonRecord } from '../../core/json.js'
import type { AuthorisationDecision, AuthorisationRequest, Authoriser } from '../authoriser.js'
import { matchesPattern } from '../grants.js'
import { DecisionKeys } from './decision-keys.js'

type Statement = AuthorisationRequest['identityStatements'][number]
type Validate = typeof validateIdentityPolicy
type PolicyDocument = object

/** Decisions kept at most. */
const MAX_KEPT = 20_000

/**
 * IAM's evaluation by a simulator of it, which knows AWS's service authorization reference: an action, a resource type
 * or a condition key that AWS does not have is an error, not a refusal.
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
  const wide = await onEverything(action, resource)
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

/** AWS names the boundary when nothing else is missing. */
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

/** The simulator's `*` stops at the end of a line, AWS's does not. No policy here names one. */
function withoutLineEnds(value: string): string {
  return value.replace(/[\n\r\u2028\u2029]/g, '\uFFFC')
}

/** Sids are unique within one policy, and these statements come from several. */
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
    // What a boundary allows it does not grant.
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

/** Validates each policy once: lists of statements are known again by identity. */
class Policies {
  readonly #validated = new WeakMap<readonly Statement[], Map<string, ValidatedPolicy<{ name: string }>>>()

  /** @param single keys of which the request has a list of one value */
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
 * For IAM a list of one value is a value: `StringEquals` without a set operator matches it, as EventBridge's examples
 * with `events:source` show. The simulator matches no list without a set operator. So the statements are rewritten for
 * requests in which the keys have one value each: the set operators that then mean the same.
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
      if (key in already) throw new Error(`Two conditions ${name} on ${key} in one statement`)
      operators[name] = { ...already, [key]: values }
    }
  }
  return operators
}

function setOperator(operator: string): string {
  return `${operator.includes('Not') ? 'ForAllValues' : 'ForAnyValue'}:${operator}`
}

interface OnEverything {
  readonly resource: string
  readonly resourceOf: (statements: readonly Statement[]) => readonly Statement[]
}

/**
 * The reference gives `ListStreams` no resource type, so the simulator takes `*` only; AWS's own tutorial grants it on
 * the streams of a table, and Lambda takes a role with that. Statements on what is asked for count as on everything.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Streams.Lambda.Tutorial.html
 */
async function onEverything(action: string, resource: string): Promise<OnEverything | undefined> {
  const [service = '', name = ''] = action.split(':')
  if (resource === '*' || !(await isWildcardOnlyAction(service, name))) return undefined
  const meets = (pattern: unknown): boolean =>
    matchesPattern(String(pattern), resource) || matchesPattern(resource, String(pattern))
  return {
    resource: '*',
    resourceOf: (statements) =>
      statements.map((statement) =>
        [statement['Resource']].flat().some(meets) ? { ...statement, Resource: '*' } : statement,
      ),
  }
}

const ENCRYPTION_CONTEXT = /^kms:EncryptionContext:/i

/**
 * A condition key whose name goes on with a name of the user's. The simulator knows it by a slash only, as tags have it, so a
 * tag that no key has stands for it: in the request and in the policies alike.
 * https://docs.aws.amazon.com/kms/latest/developerguide/conditions-kms.html#conditions-kms-encryption-context
 */
function encryptionContextKey(key: string): string {
  return ENCRYPTION_CONTEXT.test(key) ? `aws:ResourceTag/${key.replaceAll(':', '.')}` : key
}
