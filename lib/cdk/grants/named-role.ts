// Lets policies in other stacks name a role without an export. If they imported its name, removing the role would fail:
// its stack is deployed first, and CloudFormation refuses to delete an export that is in use.

import { Lazy, Stack, Stage, Token } from 'aws-cdk-lib'
import type { IRole } from 'aws-cdk-lib/aws-iam'
import type { IConstruct } from 'constructs'
import { replaceAttribute } from '../synth/cdk-internals.js'
import { deployStackAfter, needsExport, rootStackOf } from '../synth/deployment-order.js'
import { finalProperty } from '../synth/final-values.js'

const named = new WeakSet<IRole>()
const unordered = new WeakSet<IConstruct>()

/** For a role that has a fixed name. */
export function referByName(role: IRole): void {
  const reference = role.roleName
  const name = Lazy.uncachedString({
    produce: ({ scope }) => {
      const [user, home] = [rootStackOf(scope), rootStackOf(role)]
      if (user === home || Stage.of(user) !== Stage.of(home)) return reference
      // An aspect may have changed the name.
      const finalName = finalProperty(role, 'roleName')
      if (finalName === undefined) return reference
      // A stack is the scope only when the CDK writes its template, and so has been seen here with a resource before.
      if (needsExport(user, home) && !Stack.isStack(scope) && !unordered.has(scope))
        deployStackAfter(user, home)
      return Token.asString(finalName)
    },
  })
  replaceAttribute(role, 'roleName', name)
  named.add(role)
}

export function isReferredByName(role: IRole): boolean {
  return named.has(role)
}

/** Naming a role in this resource then adds no dependency between the stacks. The caller orders them. */
export function leaveUnordered(resource: IConstruct): void {
  unordered.add(resource)
}
