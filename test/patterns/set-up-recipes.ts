import type { App } from 'aws-cdk-lib'
import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'
import { receipts } from '../../examples/recipes/email/receipts.js'
import { addExpiry, addMailing } from '../../examples/recipes/fan-out/stack.js'
import { addPayloads } from '../../examples/recipes/large-payloads/payloads.js'
import { recipeFunction } from '../../examples/recipes/recipe-function.js'
import { addRepair } from '../../examples/recipes/repair/stack.js'
import { runSample, sampleWith } from '../docs/stack-samples.js'
import {
  addGuideStack,
  type GuideStack,
  giveUpAfterMinutes,
  overrideConsumers,
  pageFunction,
} from './guide-stack.js'

const CALLS_A_WRITER = `import * as writers from '../../examples/recipes/fan-out/writers.js'
export const handler = ({ name, args }) => writers[name](...args)`

/** The guide's stack with each recipe's own consumers and grants. */
export function addRecipes(app: App, providerUrl: string): void {
  const guide = addGuideStack(app)
  const { stack, outbox, table } = guide
  overrideConsumers(outbox, {
    Cleanup: giveUpAfterMinutes(1),
    Credits: giveUpAfterMinutes(1),
    Expiry: giveUpAfterMinutes(1),
    Receipts: giveUpAfterMinutes(200),
  })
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
  runSample(stack, sampleWith('examples/recipes/email/README.md', 'addConsumer'), {
    outbox,
    receipts,
    mailer,
  })
  addCredits(guide)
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
