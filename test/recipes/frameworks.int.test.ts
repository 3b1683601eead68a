import { readFileSync } from 'node:fs'
import { type App, NestedStack, Stack } from 'aws-cdk-lib'
import { ManagedPolicy } from 'aws-cdk-lib/aws-iam'
import type { LocalCloud } from 'serverless-outbox/local'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { exampleFunction } from '../../examples/orders/example-function.js'
import { addToAmplify } from '../../examples/recipes/frameworks/amplify.js'
import { OutboxStack } from '../../examples/recipes/frameworks/outbox-stack.js'
import { checkoutPath } from '../support/checkout-path.js'
import { gapsInGuarantee, itemsOf, setUpRecipes, synth } from './set-up.js'

const WRITER = '../minimal/writer.ts'

let recipes: App
let cloud: LocalCloud
beforeAll(async () => {
  cloud = await setUpRecipes((app) => {
    recipes = app
    addStacksLikeAmplify(app)
    new OutboxStack(app, 'NotesOutbox')
  })
})
afterAll(() => cloud.stop())

/** Amplify puts its functions in one nested stack, and makes a sibling for each `createStack`. */
function addStacksLikeAmplify(app: App): void {
  const root = new Stack(app, 'Amplify')
  const functions = new NestedStack(root, 'function')
  addToAmplify({
    createStack: (name) => new NestedStack(root, name),
    writer: { resources: { lambda: exampleFunction(functions, 'Writer', { entry: WRITER }) } },
    reader: {
      resources: { lambda: exampleFunction(functions, 'Reader', { entry: '../minimal/reader.ts' }) },
    },
  })
}

/** A function with the policy and the variables that serverless.yml names, and no other link to the outbox. */
function addStackLikeServerless(app: App): void {
  const config = readFileSync(checkoutPath('examples/recipes/frameworks/serverless.yml'), 'utf8').replace(
    /\$\{cf:(\w+)\.(\w+)\}/g,
    (variable, stack: string, output: string) =>
      cloud.outputs[stack]?.[output] ?? expect.unreachable(`No output for ${variable}`),
  )
  const environment = Object.fromEntries(
    [...config.matchAll(/(OUTBOX_\w+): (.+)/g)].map(([, name, value]) => [name, value]),
  )
  const [, policyArn = ''] = /managedPolicies:\s+- (.+)/.exec(config) ?? []
  const stack = new Stack(app, 'Serverless')
  const { role } = exampleFunction(stack, 'Writer', { entry: WRITER, environment })
  role?.addManagedPolicy(ManagedPolicy.fromManagedPolicyArn(stack, 'Policy', policyArn))
}

it('every consumer has a definition, and every alarm has a topic', () => {
  expect(gapsInGuarantee(recipes)).toEqual([])
})

it('the Amplify recipe delivers an event when the functions and the outbox are in different nested stacks', async () => {
  const result = await cloud.invoke('Amplify/function/Writer', { id: '1', text: 'tea' })
  expect(result).toMatchObject({ kind: 'success' })
  await cloud.quiet()
  expect(await itemsOf(cloud, 'Amplify/outbox', 'READ')).toMatchObject([{ pk: 'READ#1', characters: 3 }])
})

it('the Serverless Framework recipe publishes an event using only the outbox stack outputs', async () => {
  await cloud.deploy(synth(addStackLikeServerless))
  const result = await cloud.invoke('Serverless/Writer', { id: '2', text: 'coffee' })
  expect(result).toMatchObject({ kind: 'success' })
  await cloud.waitForEvent(({ detailText }) => detailText.includes('coffee'))
})
