// What a user's CDK app looks like, run by plain Node with nothing but the package and the CDK installed.
import { mkdirSync, writeFileSync } from 'node:fs'
import { App, Stack } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'

mkdirSync('handler', { recursive: true })
writeFileSync('handler/index.mjs', 'export const handler = async () => undefined\n')

const app = new App({ outdir: 'cdk.out' })
const stack = new Stack(app, 'Trial')
const outbox = new TransactionalOutbox(stack, 'Outbox', { source: 'trial', archive: true, monitoring: {} })
const handler = new LambdaFunction(stack, 'Handler', {
  runtime: Runtime.NODEJS_26_X,
  handler: 'index.handler',
  code: Code.fromAsset('handler'),
})
outbox.addConsumer(defineConsumer('Shipping', { allEventsOf: 'Order', effects: 'transaction' }), { handler })
outbox.grantWrite(handler)
const { stacks } = app.synth()
const { Resources } = stacks[0].template
console.log(Object.keys(Resources).length)
