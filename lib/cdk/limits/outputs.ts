// A policy needs an output for each resource that it names in another stack, and CloudFormation limits a stack's outputs.

import { CfnOutput, type CfnResource, Stack } from 'aws-cdk-lib'
import { once } from '../synth/finished-app.js'
import type { Warning } from '../synth/validation.js'
import { deployedSize } from './deployed-size.js'

/** https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cloudformation-limits.html */
const MAX_OUTPUTS = 200

/**
 * Call this at synth, when the CDK has added its outputs.
 *
 * @param arns what the grants name. The policy's document may lack some, because the CDK splits a role's large policy.
 */
export function outputWarnings(policy: CfnResource, arns: readonly string[]): Warning[] {
  const { resources } = deployedSize(policy, arns)
  const exporters = new Set([...resources].flatMap(({ stack }) => exportingStacks(stack, policy.stack)))
  return [...exporters]
    .filter((stack) => countOutputs(stack) > MAX_OUTPUTS)
    .map((stack) => ({
      id: 'operatorOutputs',
      text: `The stack '${stack.node.path}' has ${countOutputs(stack)} outputs, and the deployment fails above ${MAX_OUTPUTS}. This policy needs one for each resource that it names there. Use \`grantOnCall\`, or grant to a \`ManagedPolicy\` inside that stack. See docs/security.md#operators-of-many-consumers.`,
    }))
}

/** The stacks that need an output if `user` refers to a resource of `home`: that one, and those that it is nested in. */
function exportingStacks(home: Stack, user: Stack): Stack[] {
  if (home.environment !== user.environment) return []
  const aroundUser = stacksAround(user)
  return stacksAround(home).filter((stack) => !aroundUser.includes(stack))
}

function stacksAround(stack: Stack | undefined): Stack[] {
  return stack === undefined ? [] : [stack, ...stacksAround(stack.nestedStackParent)]
}

/** Those of nested stacks don't count. */
const countOutputs = once(
  (stack: Stack): number =>
    stack.node.findAll().filter((each) => each instanceof CfnOutput && Stack.of(each) === stack).length,
)
