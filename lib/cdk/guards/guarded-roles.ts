import { Stack, Tags } from 'aws-cdk-lib'
import { type IGrantable, Role } from 'aws-cdk-lib/aws-iam'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import { Construct } from 'constructs'
import { addWarnings } from '../synth/validation.js'
import type { Condition } from '../table/access.js'

/** The condition of a Deny for every role except operators, the roles of these functions and `roleArns`. */
export function fromOtherRoles(
  scope: Construct,
  functions: readonly IFunction[],
  roleArns: readonly string[] = [],
): Condition {
  return {
    ...fromRoles(scope, functions, roleArns),
    StringNotEquals: { [`aws:PrincipalTag/${OPERATOR_TAG.key}`]: OPERATOR_TAG.value },
  }
}

/**
 * The condition of a Deny for application code, which runs in roles. It exempts:
 * - IAM users and Identity Center roles, so that people can make repairs as far as their own policies allow.
 * - Service-linked roles, because DynamoDB abandons a replica whose role is denied.
 * - Service principals, which have no `aws:PrincipalArn`. Their Allow names their source.
 * https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/globaltables-security.html
 */
export function fromRoles(
  scope: Construct,
  functions: readonly IFunction[] = [],
  roleArns: readonly string[] = [],
): Condition {
  return {
    // For an assumed-role session, `aws:PrincipalArn` is the ARN of the role.
    ArnLike: { 'aws:PrincipalArn': [role(scope, '*')] },
    ArnNotLike: {
      'aws:PrincipalArn': [
        ...functions.flatMap((fn) => (fn.role === undefined ? [] : [fn.role.roleArn])),
        ...roleArns,
        role(scope, 'aws-service-role/*'),
        // https://docs.aws.amazon.com/singlesignon/latest/userguide/referencingpermissionsets.html
        role(scope, 'aws-reserved/sso.amazonaws.com/*'),
      ],
    },
  }
}

/** Matches roles in any account. */
function role(scope: Construct, name: string): string {
  return `arn:${Stack.of(scope).partition}:iam::*:role/${name}`
}

/** The guards recognise operator roles by this tag, so the roles can be in any stack. */
const OPERATOR_TAG = { key: 'serverless-outbox:operator', value: 'true' } as const

/**
 * Tags a role so that the guards let it pass. Naming it in their policies would cause a cyclic reference if the
 * role is in another stack.
 */
export function markOperator(outbox: Construct, { grantPrincipal }: IGrantable): void {
  if (Role.isRole(grantPrincipal)) Tags.of(grantPrincipal).add(OPERATOR_TAG.key, OPERATOR_TAG.value)
  // The guards do not block IAM users or groups.
  else if (!('userName' in grantPrincipal) && !('groupName' in grantPrincipal))
    addWarnings(Construct.isConstruct(grantPrincipal) ? grantPrincipal : outbox, [
      {
        id: 'tagOperator',
        text:
          `The outbox's bus, table, queues and archive recognise an operator role by the tag ${OPERATOR_TAG.key}=${OPERATOR_TAG.value}. ` +
          'This role, or the one that your policy is for, cannot be tagged from here. Unless it is ' +
          `an IAM Identity Center role, add the tag: aws iam tag-role --role-name <role> --tags Key=${OPERATOR_TAG.key},Value=${OPERATOR_TAG.value}`,
      },
    ])
}
