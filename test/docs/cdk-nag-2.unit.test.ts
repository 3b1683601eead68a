import { App, Aspects, Stack } from 'aws-cdk-lib'
import { Annotations, Match } from 'aws-cdk-lib/assertions'
import { AwsSolutionsChecks, NagSuppressions } from 'cdk-nag-2'
import { expect, it } from 'vitest'
import { addProductionOutbox } from './production-outbox.js'
import { runSample, sampleWith } from './stack-samples.js'

const OURS = /^\/Shop\/Outbox\//

/** The path of each error's resource, in the guide's stack with this code at its end. */
function errorsWith(code: string): string[] {
  const stack = new Stack(new App(), 'Shop')
  runSample(stack, code, { NagSuppressions, outbox: addProductionOutbox(stack) })
  Aspects.of(stack).add(new AwsSolutionsChecks())
  return Annotations.fromStack(stack)
    .findError('*', Match.anyValue())
    .map(({ id }) => id)
}

it("the sample for cdk-nag 2 suppresses the errors in the package's constructs, and none of the app's own", () => {
  const before = errorsWith('')
  expect(before).toContain('/Shop/Outbox/DeadLetterKeeper/KeeperRole/DefaultPolicy/Resource')
  expect(errorsWith(sampleWith('docs/keys-and-networks.md', 'NagSuppressions'))).toEqual(
    before.filter((path) => !OURS.test(path)),
  )
})
