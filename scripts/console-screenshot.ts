import { fileURLToPath } from 'node:url'
import { LocalCloud } from 'serverless-outbox/local'
import { startConsole } from '../cli/console/start-console.js'
import { startBrowser } from '../test/support/browser.js'

/** Regenerates docs/console.png, which shows the example during an outage. Run `npm run synth` first. */
const path = fileURLToPath(new URL('../docs/console.png', import.meta.url))

/** The narrowest page that shows the journey beside the list. A README shrinks a wider one until it is hard to read. */
const WIDTH = 1100

const cloud = await LocalCloud.start({ assembly: 'cdk.out' })
try {
  const console = await startConsole(cloud, { port: 0, onWarning: process.emitWarning })
  const browser = await startBrowser()
  try {
    const page = await browser.newPage({ viewport: { width: WIDTH, height: 1020 } })
    await page.goto(console.url)
    const press = async (name: string, status: string): Promise<void> => {
      await page.getByRole('button', { name, exact: true }).click()
      await page.getByRole('status').filter({ hasText: status }).waitFor()
    }
    await press('Place an order', '201')
    await press('Pay the last order', '200')
    await page
      .getByRole('row')
      .filter({ hasText: /OrderPaid.*shipping/ })
      .waitFor()
    await press('Poison event', 'by hand')
    await page.getByText('1 dead, 1 in the queue').waitFor()
    await press('Cut EventBridge', 'cut off')
    await press('Place an order', '201')
    await press('Advance the clock by 1 min', 'was moved')
    await press('Place an order', '201')
    await page.getByRole('button', { name: 'OrderPaid', exact: true }).last().click()
    await page.getByLabel('Detail').waitFor()
    await page.evaluate('scrollTo(0, 0)')
    const journey = await page.locator('.journey').boundingBox()
    if (journey === null) throw new Error('Expected the opened event to show its journey')
    const height = Math.ceil(journey.y + journey.height) + 12
    await page.screenshot({ path, fullPage: true, clip: { x: 0, y: 0, width: WIDTH, height } })
  } finally {
    await browser.close()
    await console.stop()
  }
} finally {
  await cloud.stop()
}
