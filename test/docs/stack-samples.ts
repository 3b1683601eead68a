// Runs the pages' CDK samples in a test's stack.

import { Annotations, Duration, type Stack } from 'aws-cdk-lib'
import {
  AccountRootPrincipal,
  ManagedPolicy,
  PolicyStatement,
  Role,
  ServicePrincipal,
} from 'aws-cdk-lib/aws-iam'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { EmailSubscription } from 'aws-cdk-lib/aws-sns-subscriptions'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { codeBlocks } from '../support/docs/pages.js'

const IMPORTS = {
  AccountRootPrincipal,
  Annotations,
  Duration,
  EmailSubscription,
  ManagedPolicy,
  PolicyStatement,
  Role,
  ServicePrincipal,
  Topic,
  TransactionalOutbox,
}

/** The page's first block that has this text, without its imports. */
export function sampleWith(page: string, text: string): string {
  const found = codeBlocks(page).find(({ code }) => code.includes(text))
  if (found === undefined) throw new Error(`Expected a block with \`${text}\` in ${page}`)
  return found.code.replace(/^import .*$/gm, '')
}

/** @param given the names that the code uses without declaring them. Its `this` is the stack. */
export function runSample<Result = void>(stack: Stack, code: string, given: object): Result {
  const names = { ...IMPORTS, ...given }
  return new Function(...Object.keys(names), code).apply(stack, Object.values(names))
}
