import { fileURLToPath } from 'node:url'
import { LocalCloud } from 'serverless-outbox/local'
import { startConsole } from '../cli/console/start-console.js'
import { startBrowser } from '../test/support/browser.js'

/**
 * Regenerates docs/console.png, which shows the checkout app while a consumer fails. First run
 * `npm run synth -- --context example=checkout --output build/checkout`.
 */
const path = fileURLToPath(new URL('../docs/console.png', import.meta.url))

/** The narrowest page that shows each outbox in one low row. A README shrinks a wider one until it is hard to read. */
const WIDTH = 1280

const cloud = await LocalCloud.start({ assembly: 'build/checkout' })
try {
  const console = await startConsole(cloud, { port: 0, onWarning: process.emitWarning })
  const browser = await startBrowser()
  try {
    const page = await browser.newPage({ viewport: { width: WIDTH, height: 1020 } })
    await page.goto(console.url)
    await page.getByRole('button', { name: 'Order and never pay' }).click()
    await page
      .getByRole('row')
      .filter({ hasText: /StockReserved.*handled/ })
      .waitFor()
    const caller = cloud.logicalId('CheckoutStock/Reservations')
    cloud.faults.inject({ service: 'dynamodb', operation: 'TransactWriteItems', caller, kind: 'throttle' })
    await cloud.clock.advance('17m')
    await page.locator('.lane.problem').getByRole('button').click()
    await page.getByLabel('Detail').waitFor()
    await page.evaluate('scrollTo(0, 0)')
    const flow = await page.getByLabel('Flow').boundingBox()
    if (flow === null) throw new Error('Expected the opened event to show its flow')
    const height = Math.ceil(flow.y + flow.height) + 12
    await page.screenshot({ path, fullPage: true, clip: { x: 0, y: 0, width: WIDTH, height } })
  } finally {
    await browser.close()
    await console.stop()
  }
} finally {
  await cloud.stop()
}
