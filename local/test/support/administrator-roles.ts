type Resources = Readonly<Record<string, unknown>>

const ROLE = /^arn:aws:iam::\d{12}:role\/(.+)$/

/**
 * Creates an administrator role for each function of a hand-written template that refers to its role by ARN. Use it in
 * tests that are not about permissions.
 */
export function administratorRoles(resources: Resources): Resources {
  const names = Object.values(resources).flatMap((resource) => ROLE.exec(String(roleOf(resource)))?.[1] ?? [])
  return Object.fromEntries(
    [...new Set(names)].map((name) => [
      `Role${name}`,
      {
        Type: 'AWS::IAM::Role',
        Properties: {
          RoleName: name,
          AssumeRolePolicyDocument: {
            Statement: {
              Effect: 'Allow',
              Principal: { Service: 'lambda.amazonaws.com' },
              Action: 'sts:AssumeRole',
            },
          },
          ManagedPolicyArns: ['arn:aws:iam::aws:policy/AdministratorAccess'],
        },
      },
    ]),
  )
}

function roleOf(resource: unknown): unknown {
  return (resource as { readonly Properties?: { readonly Role?: unknown } } | undefined)?.Properties?.Role
}
