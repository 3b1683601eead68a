import { App, Fn, NestedStack, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer, defineEvent } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { z } from 'zod'

const placed = defineEvent('Placed', { version: 1, aggregateType: 'Order', schema: z.object({}) })

/** What the sweeper says about an app that has a consumer in each of these stacks. */
function namedStacks(
  stacksIn: (app: App, shop: Stack) => Stack[],
  own = '',
  variable = 'OUTBOX_CONSUMER_STACKS',
): string | undefined {
  const app = new App()
  const shop = new Stack(app, 'Shop')
  const outbox = new TransactionalOutbox(shop, 'Outbox', { source: 'shop', monitoring: false })
  outbox.sweeperFunction.addEnvironment('OWN', own)
  for (const [at, stack] of stacksIn(app, shop).entries()) {
    const code = Code.fromInline('exports.handler = async () => {}')
    const handler = new LambdaFunction(stack, `Handler${at}`, {
      runtime: Runtime.NODEJS_26_X,
      handler: 'index.handler',
      code,
    })
    outbox.addConsumer(defineConsumer(`Consumer${at}`, { events: [placed], effects: 'transaction' }), {
      handler,
    })
  }
  const functions = Object.values(Template.fromStack(shop).findResources('AWS::Lambda::Function'))
  const variables = functions.map((one) => one['Properties'].Environment?.Variables ?? {})
  return variables.find((one) => 'OUTBOX_RELAY_MAPPING_ID' in one)[variable]
}

it('an outbox with all its consumers in its own stack, or nested in it, names no stack', () => {
  expect(namedStacks((_, shop) => [shop, new NestedStack(shop, 'Inner')])).toBeUndefined()
})

it('an outbox names each other stack with a consumer once, by its outermost name', () => {
  const stacks = (app: App) => {
    const team = new Stack(app, 'Team')
    return [team, team, new NestedStack(new Stack(app, 'Mail', { stackName: 'prod-mail' }), 'Inner')]
  }
  expect(namedStacks(stacks)).toBe('Team,prod-mail')
})

it("the names leave room for the sweeper's other variables, and the rest is counted", () => {
  const names = [...'ABCDEFGH'].map((letter) => letter.repeat(128))
  expect(namedStacks((app) => names.map((name) => new Stack(app, name)))).toBe(
    `${names.slice(0, 7).join()},+1`,
  )
})

it("only a count remains if the app has filled the sweeper's variables", () => {
  const stacks = (app: App) => [...'ABC'].map((letter) => new Stack(app, letter.repeat(128)))
  expect(namedStacks(stacks, 'x'.repeat(3_000))).toBe('+3')
})

it("a variable of unknown length does not take the names' room", () => {
  expect(namedStacks((app) => [new Stack(app, 'Team')], Fn.importValue('Setting'))).toBe('Team')
})

it('an outbox announces the subscriptions of its other stacks, as far as they leave room for the names', () => {
  const stacks = (app: App, shop: Stack) => [shop, new Stack(app, 'Team'), new Stack(app, 'Mail')]
  expect(namedStacks(stacks, '', 'OUTBOX_ANNOUNCED')).toMatch(/^[\w-]{8}\.[\w-]{8}$/)
  expect(namedStacks(stacks, 'x'.repeat(2_500), 'OUTBOX_ANNOUNCED')).toHaveLength(8)
  expect(namedStacks((_, shop) => [shop], '', 'OUTBOX_ANNOUNCED')).toBeUndefined()
})
