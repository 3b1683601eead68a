import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { describe, expect, it } from 'vitest'
import * as checkout from '../../examples/recipes/checkout/checkout.js'
import { importBundled } from '../support/import-bundled.js'
import {
  CALLS,
  explore,
  findDifferences,
  findFaults,
  type Order,
  run,
  start,
  type Version,
} from './checkout-histories.js'

const APP = 'examples/recipes/checkout'
const WITH_FRAUD_CHECK = [...CALLS, 'FraudCleared', 'FraudRejected']
const CONFIRMS = /(?=\) return \[orderConfirmed\])/

const today: Version = { ...checkout, name: 'today' }
const stored = await explore([await start(today)], [today])

const isConfirmed = ({ published }: Order) => published.includes('OrderConfirmed')
const isCancelled = ({ published }: Order) => published.includes('OrderCancelled')
const isOpen = (order: Order) => !isConfirmed(order) && !isCancelled(order)

async function changeApp(name: string, edits: [file: string, from: RegExp, to: string][]): Promise<Version> {
  const folder = mkdtempSync(resolve('build/checkout-'))
  try {
    cpSync(APP, folder, { recursive: true })
    for (const [file, from, to] of edits) {
      const code = readFileSync(join(folder, file), 'utf8')
      expect(code).toMatch(from)
      writeFileSync(join(folder, file), code.replace(from, to))
    }
    return { ...(await importBundled<Version>(folder, ['checkout'])), name }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Makes the edits under "Add a step" on the recipe's page. */
function addStep(): Promise<Version> {
  const page = readFileSync('examples/recipes/checkout/README.md', 'utf8')
  const quoted = (beginning: string) =>
    page.split('`').find((code) => code.startsWith(beginning)) ??
    expect.unreachable(`The page has no code that begins with ${beginning}`)
  return changeApp('with the step', [
    ['rules.ts', /(?<=const hasFailed = .*)$/m, ` ${quoted('|| ')}`],
    ['rules.ts', CONFIRMS, ` ${quoted('&& ')}`],
    ['checkout.ts', /seen: \[\]/, quoted("seen: ['")],
  ])
}

it('every order is decided once, whatever the order of its calls', () => {
  for (const isKind of [isOpen, isConfirmed, isCancelled]) expect(stored.some(isKind)).toBe(true)
  expect(findFaults(stored)).toEqual([])
})

describe('a rule that requires a new step of every order', () => {
  const requireStep = () => changeApp('strict', [['rules.ts', CONFIRMS, " && seen.includes('FraudCleared')"]])

  it('changes nothing for a confirmed or cancelled order', async () => {
    const finished = stored.filter((order) => !isOpen(order))
    expect(await findDifferences(finished, await requireStep(), today)).toEqual([])
  })

  it('decides each order once, even if only one function has the rule, or it is rolled back', async () => {
    const orders = await explore(stored, [today, await requireStep()], [...CALLS, 'FraudCleared'])
    expect(findFaults(orders)).toEqual([])
  })
})

describe("a step that is added as the recipe's page says", () => {
  it('lets every earlier order finish as it would have', async () => {
    expect(await findDifferences(stored, await addStep(), today)).toEqual([])
  })

  it.each([
    [['pay', 'StockReserved'], []],
    [['pay', 'StockReserved', 'FraudCleared'], ['OrderConfirmed']],
    [
      ['pay', 'StockReserved', 'DeadlinePassed', 'FraudCleared'],
      ['StockOverdue', 'OrderConfirmed'],
    ],
    [
      ['pay', 'StockReserved', 'FraudRejected'],
      ['OrderCancelled', 'ReleaseRequested', 'RefundRequested'],
    ],
  ])('decides a new order: %j publishes %j', async (calls, expected) => {
    const version = await addStep()
    let order = await start(version)
    for (const call of calls) order = await run(order, version, call)
    expect(order.published).toEqual(['OrderPlaced', 'DeadlinePassed', 'PaymentReceived', ...expected])
  })

  it('confirms no new order without that step', async () => {
    const version = await addStep()
    const confirmed = (await explore([await start(version)], [version], WITH_FRAUD_CHECK)).filter(isConfirmed)
    expect(confirmed).not.toEqual([])
    expect(confirmed.filter(({ item }) => !item.seen.includes('FraudCleared'))).toEqual([])
  })

  it('decides each order once, even if only one function has the step, or it is rolled back', async () => {
    const version = await addStep()
    const orders = [await start(today), await start(version)]
    expect(findFaults(await explore(orders, [today, version], WITH_FRAUD_CHECK))).toEqual([])
  })
})
