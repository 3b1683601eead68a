import { type App, Stack } from 'aws-cdk-lib'
import { addCheckoutStacks } from './checkout/services.js'
import { receipts } from './email/receipts.js'
import { addPayloads } from './large-payloads/payloads.js'
import { recipeFunction } from './recipe-function.js'

/** The checkout app, with two more recipes in its shop: large payloads and email. */
export function addShopStacks(app: App, email: { readonly url: string; readonly apiKey: string }): void {
  const outbox = addCheckoutStacks(app)
  const shop = Stack.of(outbox)

  addPayloads(
    outbox,
    recipeFunction(shop, 'Writer', 'large-payloads/writer.ts'),
    recipeFunction(shop, 'Cleaner', 'large-payloads/cleaner.ts'),
  )

  const mailer = recipeFunction(shop, 'Mailer', 'email/mailer.ts')
  mailer.addEnvironment('EMAIL_URL', email.url)
  mailer.addEnvironment('EMAIL_API_KEY', email.apiKey)
  outbox.addConsumer(receipts, { handler: mailer, batchSize: 1 })
}
