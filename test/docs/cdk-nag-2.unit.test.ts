import { App, Aspects, Duration, Stack } from 'aws-cdk-lib'
import { Annotations, Match } from 'aws-cdk-lib/assertions'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { AwsSolutionsChecks, NagSuppressions } from 'cdk-nag-2'
import { expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { shipping } from './guide-shop-events.js'
import { runSample, sampleWith } from './stack-samples.js'

const SIZE = { memorySize: 256, timeout: Duration.seconds(30) }
const OURS = /^\/Shop\/(Outbox|DeadLetterKeeper)\//

/** The path of each error's resource, in the guide's stack with this code at its end. */
function errorsWith(code: string): string[] {
  const stack = new Stack(new App(), 'Shop')
  runSample(stack, `${sampleWith('docs/guide/08-deploy.md', 'new TransactionalOutbox(')}${code}`, {
    NagSuppressions,
    ordersFunction: handlerFunction(stack, 'Orders', SIZE),
    shippingFunction: handlerFunction(stack, 'Shipping', SIZE),
    shipping,
    shipments: new TableV2(stack, 'Shipments', {
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      sortKey: { name: 'sk', type: AttributeType.STRING },
      timeToLiveAttribute: 'expiresAt',
    }),
  })
  Aspects.of(stack).add(new AwsSolutionsChecks())
  return Annotations.fromStack(stack)
    .findError('*', Match.anyValue())
    .map(({ id }) => id)
}

it("the sample for cdk-nag 2 suppresses the errors in the package's constructs, and none of the app's own", () => {
  const before = errorsWith('')
  expect(before).toContain('/Shop/DeadLetterKeeper/KeeperRole/DefaultPolicy/Resource')
  expect(errorsWith(sampleWith('docs/keys-and-networks.md', 'NagSuppressions'))).toEqual(
    before.filter((path) => !OURS.test(path)),
  )
})
