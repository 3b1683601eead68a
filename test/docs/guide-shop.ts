import { readFileSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { Runtime } from 'aws-cdk-lib/aws-lambda'
import { NodejsFunction } from 'aws-cdk-lib/aws-lambda-nodejs'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { Construct } from 'constructs'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { View } from '../../examples/recipes/own-construct/view.js'
import { subscribe } from '../../examples/recipes/plain-rule/subscribe.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { codeBlocks } from '../support/docs/pages.js'
import { bundleQuietly } from '../support/output.js'
import { books, gifts, mail, shipping } from './guide-shop-events.js'

const CONSUME = 'docs/guide/03-consume.md'
export const FAILURES = 'docs/guide/04-failures.md'
const PLAIN_RULE = 'examples/recipes/plain-rule'

/** Inside the repository, so that the pages' imports resolve. */
const FOLDER = resolve('build/guide-shop')

/** Builds an app from the docs' own code: the consumer `Mail`, a service with a plain rule, a `View`, and code that reads. */
export async function guideShop(mailUrl: string): Promise<App> {
  await writeSources(mailUrl)
  try {
    const { grant } = await import(join(FOLDER, 'grant.ts'))
    return bundleQuietly(() => {
      const app = new App({
        context: { 'aws:cdk:enable-path-metadata': true, 'aws:cdk:enable-asset-metadata': true },
      })
      const shop = new Stack(app, 'Shop')
      const monitoring = { topic: new Topic(shop, 'Alarms') } as const
      const outbox = new TransactionalOutbox(shop, 'Outbox', {
        source: 'shop.orders',
        monitoring,
      })
      outbox.addConsumer(mail, { handler: addFunction(shop, 'mail.ts') })

      const finance = new Stack(app, 'Finance')
      const table = new TableV2(finance, 'Table', {
        partitionKey: { name: 'pk', type: AttributeType.STRING },
      })
      const revenue = addFunction(finance, 'revenue.ts').addEnvironment('TABLE_NAME', table.tableName)
      table.grantWriteData(revenue)
      subscribe(finance, outbox.eventBus, revenue)

      const warehouse = new Stack(app, 'Warehouse')
      const entry = join(FOLDER, 'shipping.ts')
      new View(warehouse, 'Shipments', { outbox, definition: shipping, entry })

      outbox.grantReadWrite(handlerFunction(shop, 'ReadWrite'))
      outbox.grantWrite(handlerFunction(shop, 'Write'))
      for (const [name, definition] of Object.entries({ gifts, books })) {
        const scope = new Construct(warehouse, name)
        const handler = addFunction(scope, `${name}.ts`)
        outbox.addConsumer(definition, { scope, id: 'Consumer', handler, inbox: { table: outbox.table } })
        grant(outbox, handler)
      }
      return app
    })
  } finally {
    await rm(FOLDER, { recursive: true })
  }
}

/** The code of the page's first block that has this text. */
export function block(page: string, text: string): string {
  const found = codeBlocks(page).find(({ code }) => code.includes(text))
  if (found === undefined) throw new Error(`Expected a block with \`${text}\` in ${page}`)
  return found.code
}

async function writeSources(mailUrl: string): Promise<void> {
  const definitions = `import { books, mail, orderPlaced, shipping } from '../../test/docs/guide-shop-events.js'\n`
  const handlerFile = (page: string, name: string): string =>
    `import { createConsumer, defineConsumer } from 'serverless-outbox'\n${definitions}${block(page, name).replace(name, 'handler')}`
  const files = {
    'revenue.ts': readFileSync(`${PLAIN_RULE}/revenue.ts`, 'utf8'),
    'shipping.ts': definitions + block(CONSUME, 'createConsumer(shipping'),
    'mail.ts': `${definitions}const mailUrl = '${mailUrl}'\n${block(FAILURES, 'createConsumer(mail')}`,
    'gifts.ts': handlerFile(CONSUME, 'giftHandler'),
    'books.ts': handlerFile('docs/consumers.md', 'booksHandler'),
    'grant.ts': `export function grant(outbox, giftFunction) {${block(CONSUME, 'giftFunction')}}`,
  }
  await mkdir(FOLDER, { recursive: true })
  for (const [name, code] of Object.entries(files)) await writeFile(join(FOLDER, name), code)
}

function addFunction(scope: Construct, file: string): NodejsFunction {
  return new NodejsFunction(scope, 'Function', {
    entry: join(FOLDER, file),
    runtime: Runtime.NODEJS_26_X,
    memorySize: 256,
    timeout: Duration.seconds(30),
    bundling: { bundleAwsSDK: true, mainFields: ['module', 'main'] },
  })
}
