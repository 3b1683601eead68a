import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { App, NestedStack, Stack } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { ShopStack } from '../../examples/existing-service/shop-stack.js'
import { NotesStack } from '../../examples/minimal/notes-stack.js'
import { addToAmplify } from '../../examples/recipes/frameworks/amplify.js'
import { OutboxStack } from '../../examples/recipes/frameworks/outbox-stack.js'
import { addShopStacks } from '../../examples/recipes/shop-stacks.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { asTemplate } from './cloudformation/deployed-template.js'
import { exceededLimits } from './cloudformation/limits.js'
import { schemaErrors, unsettableProperties } from './cloudformation/schemas.js'

/** `examples/orders` is in deployments.ts. */
const EXAMPLES: Readonly<Record<string, (app: App) => unknown>> = {
  minimal: (app) => new NotesStack(app, 'Notes'),
  'existing-service': (app) => new ShopStack(app, 'Shop'),
  'the shop recipes': (app) => addShopStacks(app, { url: 'http://127.0.0.1/send', apiKey: 'key' }),
  'the Serverless Framework recipe': (app) => new OutboxStack(app, 'NotesOutbox'),
  'the Amplify recipe': (app) => {
    const root = new Stack(app, 'Amplify')
    const functions = new NestedStack(root, 'function')
    addToAmplify({
      createStack: (name) => new NestedStack(root, name),
      writer: { resources: { lambda: handlerFunction(functions, 'Writer') } },
      reader: { resources: { lambda: handlerFunction(functions, 'Reader') } },
    })
  },
}

it.each(Object.entries(EXAMPLES))("the templates of %s are valid, and within AWS's limits", (_, define) => {
  // Bundling is off, because it takes seconds and these checks don't depend on it.
  const app = new App({ context: { 'aws:cdk:bundling-stacks': [] } })
  define(app)
  const { directory } = app.synth()
  const paths = readdirSync(directory)
    .filter((file) => file.endsWith('.template.json'))
    .map((file) => join(directory, file))
  const templates = paths.map((path) => asTemplate(JSON.parse(readFileSync(path, 'utf8'))))

  expect(paths).not.toEqual([])
  expect([...schemaErrors(paths).values()].flat()).toEqual([])
  expect(templates.flatMap(unsettableProperties)).toEqual([])
  expect(templates.flatMap(exceededLimits)).toEqual([])
})
