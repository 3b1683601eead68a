import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { expect, it } from 'vitest'
import { resource, setUpOutboxStack } from '../support/cdk/outbox-stack.js'

it("lets an operator read the function behind a consumer's alias, which is how a stack lists it", () => {
  const { stack, outbox, template } = setUpOutboxStack({ customEventBus: true })
  const fn = new LambdaFunction(stack, 'Handler', {
    runtime: Runtime.NODEJS_24_X,
    handler: 'index.handler',
    code: Code.fromInline('exports.handler = () => {}'),
  })
  const handler = fn.addAlias('live')
  const role = new Role(stack, 'Operator', { assumedBy: new AccountRootPrincipal() })
  outbox.addConsumer('Mail', { events: ['OrderPlaced'], handler }).grantReplay(role)

  const { PolicyDocument } = resource(template(), 'AWS::IAM::Policy', 'Operator').Properties
  expect(PolicyDocument).toMatchObject({
    Statement: expect.arrayContaining([
      {
        Effect: 'Allow',
        Action: 'lambda:GetFunctionConfiguration',
        Resource: stack.resolve([handler.functionArn, fn.functionArn]),
      },
    ]),
  })
})
