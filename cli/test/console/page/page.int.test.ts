import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import axe from 'axe-core'
import type { Browser, Locator, Page } from 'playwright-core'
import { defineEvent, Outbox } from 'serverless-outbox'
import type { LocalCloud } from 'serverless-outbox/local'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { z } from 'zod'
import { startEnforcedCloud } from '../../../../local/test/support/enforced-cloud.js'
import { startBrowser } from '../../../../test/support/browser.js'
import { useRealTime } from '../../../../test/support/time/test-time.js'
import { type RunningConsole, startConsole } from '../../../console/start-console.js'

useRealTime() // the browser has its own clock

// These tests use the example's console in a browser. Each test continues where the previous one ended.

const MARKUP = '<img src=x onerror="document.title=\'damaged\'">'

let cloud: LocalCloud
let console: RunningConsole | undefined
let browser: Browser
let page: Page
const complaints: string[] = []

beforeAll(async () => {
  cloud = await startEnforcedCloud({ assembly: 'cdk.out' })
  ;[console, browser] = await Promise.all([
    startConsole(cloud, { port: 0, onWarning: (warning) => complaints.push(warning) }),
    startBrowser(),
  ])
  page = await browser.newPage({ viewport: { width: 1360, height: 900 } })
  page.on('console', (message) => {
    if (message.type() !== 'log') complaints.push(message.text())
  })
  page.on('pageerror', (error) => complaints.push(String(error)))
  await page.goto(console?.url ?? '')
})

afterAll(async () => {
  await browser?.close()
  await console?.stop()
  await cloud?.stop()
})

const button = (name: string | RegExp): Locator => page.getByRole('button', { name, exact: true })
const outcome = (text: string): Promise<void> => page.getByRole('status').filter({ hasText: text }).waitFor()
const stage = (title: string): Locator =>
  page.locator('.stage').filter({ has: page.getByRole('heading', { name: title, exact: true }) })
/** The newest event's line. */
const newest = (): Locator => page.locator('tbody tr').first()

const history = (): Locator => page.locator('.history')

async function search(aggregate: string): Promise<void> {
  await page.getByLabel('Aggregate, event ID or correlation ID').fill(aggregate)
  await button('Search').click()
}

async function advance(minutes: string): Promise<void> {
  await button(`Advance the clock by ${minutes}`).click()
  await outcome('The clock was moved')
}

/** How often the opened event's journey has a step. */
async function timesOf(step: string): Promise<number> {
  const lines = await page.getByRole('listitem').filter({ hasText: step }).allInnerTexts()
  return lines.reduce((sum, line) => sum + Number(/\((\d+) times\)/.exec(line)?.[1] ?? 1), 0)
}

/** Waits until the newest event's journey shows the step. */
async function expectJourneyStep(step: string): Promise<void> {
  await newest().getByRole('button').click()
  await page.getByRole('listitem').filter({ hasText: step }).waitFor()
  await button('Close').click()
}

it('shows how an order goes from the table to its consumers', async () => {
  await button('Place an order').click()
  await outcome('responded with 201')
  await newest()
    .filter({ hasText: /OrderPlaced.*published.*audit handled/ })
    .waitFor()
  await stage('Table').getByText('nothing waits to be sent').waitFor()

  await newest().getByRole('button').click()
  const journey = page.getByRole('region', { name: 'OrderPlaced' }).locator('.journey li span')
  await journey.filter({ hasText: 'Handled by audit' }).waitFor()
  const received = 'The relay received it from the stream'
  // Each of the relay's reads of the row is a step, and on a busy machine it can read the row again.
  const steps = (await journey.allTextContents())
    .map((step) => (step.startsWith(received) ? received : step))
    .filter((step, place, all) => step !== received || all.indexOf(step) === place)
  // The row may be marked before or after the rule is looked at.
  expect(steps.filter((step) => !/PUBLISHED|Handed to/.test(step))).toEqual([
    'Committed by OrdersApi',
    received,
    'On the bus Orders/Outbox/EventBus, sent by the relay',
    'Matched by the rule of audit, and put into its queue',
    'Handled by audit',
  ])
  expect(await page.getByLabel('Detail').inputValue()).toContain('"customerId": "customer-1"')
  await button('Close').click()
})

it('finds what happened to an order, and says when the text names no aggregate', async () => {
  await search('42')
  await history().getByText('To find an older aggregate, write <Type>/<id>, such as Order/42.').waitFor()
  await expect.poll(() => complaints.splice(0)).toEqual([expect.stringContaining('status of 400')])
  await search(await newest().locator('.aggregate').innerText())
  await history().getByText('OrderPlaced').waitFor()
  const answer = await history().locator('article').innerText()
  expect(answer).toMatch(/the outbox\s+published/)
  expect(answer).toMatch(/shipping\s+not meant for it/)
  await history().getByRole('button', { name: 'OrderPlaced' }).click()
  await page.getByLabel('Flow').getByText('audit handled').waitFor()
  await button('Close').click()
})

it('finds an aggregate that was pasted with spaces around it', async () => {
  await search(` ${await newest().locator('.aggregate').innerText()} `)
  await history().getByText('Searching').waitFor({ state: 'detached' })
  expect(await history().innerText()).toContain('OrderPlaced')
})

it("finds an aggregate by its bare ID, and closes another order's event", async () => {
  const panel = page.getByRole('region', { name: 'OrderPlaced' })
  const [, id = ''] = (await newest().locator('.aggregate').innerText()).split('/')
  await button('Place an order').click()
  await newest()
    .filter({ hasNotText: id, hasText: /audit handled/ })
    .getByRole('button')
    .click()
  await panel.waitFor()
  await search(id)
  await panel.waitFor({ state: 'detached' })
  expect(await history().locator('article').innerText()).toMatch(/OrderPlaced.*audit\s+handled/s)
})

it('closes the opened event if a search finds nothing', async () => {
  const panel = page.getByRole('region', { name: 'OrderPlaced' })
  for (const text of ['no-such-id', 'Order/none']) {
    await newest().getByRole('button').click()
    await panel.waitFor()
    await search(text)
    await panel.waitFor({ state: 'detached' })
  }
  expect(complaints.splice(0)).toEqual([expect.stringContaining('status of 400')])
})

it('says that a search is too long, and does not blame the local cloud', async () => {
  await search('x'.repeat(20_000))
  await expect.poll(() => complaints.splice(0)).toEqual([expect.stringContaining('status of 431')])
  await expect.poll(() => history().innerText()).toContain('too long')
})

it('shows the waiting events and their age during an outage, and their delivery after it', async () => {
  await button('Cut EventBridge').click()
  await outcome('EventBridge is cut off')
  await button('Place an order').click()
  await stage('Table').getByText('1 pending').waitFor()
  await stage('Table')
    .getByText(/the oldest has waited \d+ (s|min)/)
    .waitFor()
  await advance('1 min')
  await stage('Table')
    .getByText(/the oldest has waited \d+ min/)
    .waitFor()
  await stage('Event bus').getByText('EventBridge is cut off').waitFor()
  await search(await newest().locator('.aggregate').innerText())
  await history().locator('.gap').waitFor()

  await button('Restore EventBridge').click()
  await advance('15 min')
  await history()
    .filter({ hasText: /published.*audit\s*handled/ })
    .waitFor()
  expect(await history().locator('.gap').allInnerTexts()).toEqual([])
  await stage('Table').getByText('nothing waits to be sent').waitFor()
  await newest()
    .filter({ hasText: /published.*audit handled/ })
    .waitFor()
  await expectJourneyStep('The relay could not send it: EventBridge is not responding')
})

it('shows the dead letter of a poison event, and delivers it after the repair', async () => {
  await button('Poison event').click()
  await stage('Outbox dead letters')
    .filter({ hasText: /1 dead\s*1 in the queue/ })
    .waitFor()
  const ownCalls: string[] = []
  const unlisten = cloud.listen({
    onCall: ({ caller, operation }) => {
      if (caller.kind === 'user') ownCalls.push(operation)
    },
  })
  await stage('Outbox dead letters').getByRole('listitem').getByRole('button').click()
  const notice = page.getByLabel('Notice in the dead-letter queue')
  await notice.waitFor()
  unlisten()
  // A receive would hide the notice from other readers.
  expect(ownCalls).not.toContain('ReceiveMessage')
  expect(await page.locator('.opened-event').innerText()).toContain('no readable IDs')
  expect(JSON.parse(await notice.inputValue())).toMatchObject({
    notice: 'outbox-dead-letter',
    errorCode: 'InvalidRow',
  })
  await search(await newest().locator('.aggregate').innerText())
  await history()
    .filter({ hasText: /the outbox\s*dead/ })
    .waitFor()

  await button('Put the brace back').click()
  await outcome('The brace is back')
  // The button is gone, so the keyboard focus must stay near its place.
  await expect.poll(() => focused()).toBe('OrderPlaced')
  await button('Redrive').click()
  await outcome('1 event redriven')
  await advance('1 min')
  await stage('Outbox dead letters')
    .filter({ hasText: /0 dead\s*0 in the queue/ })
    .waitFor()
  await page.getByRole('listitem').filter({ hasText: 'Handed to audit' }).waitFor()
  await newest()
    .filter({ hasText: /published.*audit handled/ })
    .waitFor()
  await history()
    .filter({ hasText: /the outbox\s*published.*audit\s*handled/ })
    .waitFor()
  await button('Close').click()
})

it('redrives all dead letters together, and an unrepaired one dies again', async () => {
  await button('Poison event').click()
  await stage('Outbox dead letters')
    .filter({ hasText: /1 dead\s*1 in the queue/ })
    .waitFor()
  await button('Redrive all').click()
  await outcome('Still broken: Order/')
  await advance('1 min')
  await stage('Outbox dead letters')
    .filter({ hasText: /1 dead\s*1 in the queue/ })
    .waitFor()
  // A click anywhere on the line opens the event.
  await newest().getByRole('cell').last().click()
  // Both steps share one line if the console did not read the row between them.
  await expect.poll(() => timesOf('Dead: InvalidRow'), { timeout: 30_000 }).toBe(2)
  await button('Close').click()
  expect(await focused()).toBe('OrderPlaced')
})

it('shows a relay that is killed with its batch, and that nothing is lost', async () => {
  await button('Kill the relay').click()
  await outcome('The relay was idle')
  await button('Place an order').click()
  await stage('Relay').getByText('1 killed or failed').waitFor()
  await advance('1 min')
  await newest()
    .filter({ hasText: /published.*audit handled/ })
    .waitFor()
  await expectJourneyStep('The relay was killed while handling it')
})

it('says that its counts may be old when a queue cannot be read, and retries', async () => {
  const repair = cloud.faults.inject({
    service: 'sqs',
    operation: 'GetQueueAttributes',
    caller: 'user',
    // The SDK does not retry this error.
    kind: 'error',
    code: 'AccessDenied',
    status: 403,
  })
  await button('Place an order').click()
  await outcome('Some counts may be out of date')
  repair()
  await page.getByText('Live', { exact: true }).waitFor()
})

function createOutbox(): Outbox {
  const client = new DynamoDBClient(cloud.clientConfig)
  return new Outbox({
    tableName: cloud.physicalId('Orders/Outbox/Table'),
    source: 'orders',
    client,
    clock: cloud.clock,
  })
}

it('follows a bare event, which has no ID, to its consumer', async () => {
  const schema = z.object({ text: z.string() })
  const cancelled = defineEvent('OrderCancelled', {
    version: 1,
    aggregateType: 'Ping',
    shape: 'bare',
    schema,
  })
  await createOutbox().transact((tx) =>
    tx.publish(cancelled.create({ aggregateId: '1', data: { text: 'a' } })),
  )
  await newest().filter({ hasText: 'Ping/1' }).getByRole('button').click()
  for (const step of ['sent by the relay', 'rule of shipping, and put into its queue', 'Handed to shipping'])
    await page.getByRole('listitem').filter({ hasText: step }).waitFor()
  await button('Close').click()
})

it('shows a character that would reverse the text as an escape, and still finds its aggregate', async () => {
  const [text, shown] = ['a\u202ebc', 'a\\u202ebc']
  const schema = z.object({ text: z.string() })
  const turned = defineEvent('Turned', { version: 1, aggregateType: 'Note', schema })
  await createOutbox().transact((tx) => tx.publish(turned.create({ aggregateId: text, data: { text } })))
  await newest().getByRole('button', { name: 'Turned' }).click()
  expect(await newest().locator('.aggregate').innerText()).toBe(`Note/${shown}`)
  expect(await newest().locator('.aggregate').getAttribute('title')).toBe(`Note/${shown}`)
  expect(await page.getByLabel('Detail').inputValue()).toContain(`"text": "${shown}"`)
  await search(String(await page.locator('datalist option').first().getAttribute('value')))
  await history().getByText('Turned').waitFor()
  expect(await page.locator('main').textContent()).not.toContain('\u202e')
  await button('Close').click()
})

it('shows markup in an event as text', async () => {
  const outbox = createOutbox()
  const noted = defineEvent(MARKUP, {
    version: 1,
    aggregateType: 'Note',
    schema: z.object({ text: z.string() }),
  })
  await outbox.transact((tx) => tx.publish(noted.create({ aggregateId: MARKUP, data: { text: MARKUP } })))
  await newest().getByText(`Note/${MARKUP}`, { exact: true }).waitFor()
  await newest().getByRole('button', { name: MARKUP }).click()
  await page.getByRole('heading', { name: MARKUP }).waitFor()
  expect(JSON.parse(await page.getByLabel('Detail').inputValue()).data).toEqual({ text: MARKUP })
  await search(`Note/${MARKUP}`)
  await history().getByText(MARKUP, { exact: true }).waitFor()
  expect(await page.title()).toBe('Outbox console')
  expect(await page.locator('img').count()).toBe(0)
  await button('Close').click()
})

it('can be used with only a keyboard', async () => {
  await page.reload()
  await button('Place an order').waitFor()
  const before = await page.locator('tbody tr').count()
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await outcome('responded with 201')
  await page.locator('tbody tr').nth(before).waitFor()

  await newest().getByRole('button').focus()
  await page.keyboard.press('Enter')
  // The button has the same text as the panel's heading, so the text alone does not show that the focus has moved.
  await page.locator('h2:focus', { hasText: 'OrderPlaced' }).waitFor()
  await page.keyboard.press('Tab')
  expect(await focused()).toBe('Close')
  await page.keyboard.press('Escape')
  await page.getByRole('region', { name: 'OrderPlaced' }).waitFor({ state: 'detached' })
  expect(await focused()).toBe('OrderPlaced')
})

it('sends a request that the app did not declare', async () => {
  await page.getByText('Invoke a function').click()
  expect(await page.getByRole('option', { name: /Relay|Sweeper|Redrive|Verifier/ }).count()).toBe(0)
  expect(await page.getByRole('option').nth(1).textContent()).toContain('OrdersApi')
  const orderId = crypto.randomUUID()
  const lines = [{ sku: 'cup', quantity: 1, priceCents: 500 }]
  await page.getByLabel('Path').fill('/orders')
  await page
    .getByLabel('JSON to send')
    .fill(JSON.stringify({ orderId, customerId: 'c', currency: 'EUR', lines }))
  await button('Invoke').click()
  await newest().getByText(`Order/${orderId}`).waitFor()
})

it('passes the accessibility checks of axe in light and dark mode, with an event open', async () => {
  await search(await newest().locator('.aggregate').innerText())
  await history().locator('article').first().waitFor()
  await newest().getByRole('button').click()
  await page.getByLabel('Detail').waitFor()
  await page.evaluate(axe.source)
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme })
    const faults = await page.evaluate<string[]>(
      'axe.run().then(({ violations }) => violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => id + " " + html)))',
    )
    expect(faults).toEqual([])
  }
})

it('fits a phone screen without horizontal scrolling', async () => {
  await page.setViewportSize({ width: 375, height: 700 })
  const wide = await page.evaluate<string[]>(
    '[...document.querySelectorAll("main *")].filter((element) => element.getBoundingClientRect().right > 375).map(({ outerHTML }) => outerHTML)',
  )
  expect(wide).toEqual([])
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(375)
})

it('scrolls an opened event into view on a phone', async () => {
  await button('Close').click()
  await newest().getByRole('button').click()
  const firstEvent = page.locator('.flow li').first()
  await firstEvent.waitFor()
  await expect.poll(async () => (await firstEvent.boundingBox())?.y).toBeLessThan(350)
})

it('shows the result of a button at any scroll position', async () => {
  await page.getByText('Row', { exact: true }).scrollIntoViewIfNeeded()
  const place = await page.evaluate<{ readonly top: number }>(
    'scrollY > 700 && document.querySelector(".outcome").getBoundingClientRect()',
  )
  expect(place.top).toBe(0)
})

it('logged no errors in the page or the server during these tests', () => {
  expect(complaints).toEqual([])
})

function focused(): Promise<string> {
  return page.evaluate<string>('document.activeElement.textContent')
}
