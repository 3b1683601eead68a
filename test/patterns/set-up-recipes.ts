import { type App, Duration } from 'aws-cdk-lib'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import { type ConsumerDefinition, defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'
import { receipts } from '../../examples/recipes/email/receipts.js'
import { addExpiry, addMailing } from '../../examples/recipes/fan-out/stack.js'
import { addPayloads } from '../../examples/recipes/large-payloads/payloads.js'
import { recipeFunction } from '../../examples/recipes/recipe-function.js'
import { addRepair } from '../../examples/recipes/repair/stack.js'
import { runSample, sampleWith } from '../docs/stack-samples.js'
import { addGuideStack, type GuideStack, pageFunction } from './guide-stack.js'

const CALLS_A_WRITER = `import * as writers from '../../examples/recipes/fan-out/writers.js'
export const handler = ({ name, args }) => writers[name](...args)`

/** These give up sooner than their pages say, because a day of retries costs hundreds of invocations. */
const MINUTES_OF_RETRIES: Record<string, number> = { Cleanup: 1, Credits: 1, Expiry: 1, Receipts: 200 }

/** The guide's stack with each recipe's own consumers and grants. */
export function addRecipes(app: App, providerUrl: string): void {
  const guide = addGuideStack(app)
  const { stack, outbox, table } = guide
  shortenRetries(guide)
  const addFunction = (id: string, file: string) => recipeFunction(stack, id, file)
  const addSender = (id: string, file: string, kind: string) =>
    addFunction(id, file)
      .addEnvironment('EMAIL_URL', `${providerUrl}/${kind}`)
      .addEnvironment('EMAIL_API_KEY', 'test')

  addMailing(
    outbox,
    table,
    pageFunction(stack, 'Writers', CALLS_A_WRITER),
    addFunction('Pager', 'fan-out/mailing.ts'),
    addSender('Sender', 'fan-out/newsletter.ts', 'newsletters'),
  )
  addExpiry(outbox, table, addFunction('Expirer', 'fan-out/expiry.ts'))
  addRepair(outbox, table, addFunction('Repairer', 'repair/repair.ts'))
  addPayloads(
    outbox,
    addFunction('Uploader', 'large-payloads/writer.ts'),
    addFunction('Cleaner', 'large-payloads/cleaner.ts'),
  )
  const mailer = addSender('Mailer', 'email/mailer.ts', 'receipts')
  runSample(stack, sampleWith('docs/recipes/email.md', 'addConsumer'), { outbox, receipts, mailer })
  addCredits(guide)
}

function shortenRetries({ outbox }: GuideStack): void {
  const addConsumer = outbox.addConsumer.bind(outbox)
  Object.assign(outbox, {
    addConsumer(definition: ConsumerDefinition, props: { handler: IFunction }) {
      const minutes = MINUTES_OF_RETRIES[definition.name]
      if (minutes === undefined) return addConsumer(definition, props)
      return addConsumer(definition, { ...props, retry: { giveUpAfter: Duration.minutes(minutes) } })
    },
  })
}

function addCredits({ stack, outbox, table }: GuideStack): void {
  const findBlock = (text: string): string => sampleWith('docs/sources.md', text)
  const definitions = findBlock("defineConsumer('Credits'")
  const code = `import { createConsumer, defineConsumer, defineEvent } from 'serverless-outbox'
    import * as z from 'zod'
    ${definitions}${findBlock('creditHandler')}`
  const handler = pageFunction(stack, 'Creditor', code, 'creditHandler')
  const given = { defineConsumer, defineEvent, z, outbox, accounts: table, handler }
  runSample(stack, definitions.replace('export ', '') + findBlock('addConsumer(credits'), given)
}
