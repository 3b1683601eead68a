import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { type Checkout, runsElsewhere } from './runs-elsewhere.js'

const FLAT = 'test/consumer/hold.int.test.ts'
const MOVED = 'test/consumer/settle/hold.int.test.ts'

const folder = mkdtempSync(join(tmpdir(), 'checkouts-'))
afterAll(() => rmSync(folder, { recursive: true }))

function setUpCheckout(test: string, { expected = 1, helper = 1 } = {}): Checkout {
  const root = mkdtempSync(join(folder, 'checkout-'))
  const from = test === MOVED ? '..' : '.'
  mkdirSync(join(root, dirname(test)), { recursive: true })
  writeFileSync(join(root, test), `import { n } from '${from}/set-up.js'\nexpect(n).toBe(${expected})`)
  writeFileSync(join(root, dirname(test), from, 'set-up.ts'), `export const n = ${helper}`)
  return { root, tests: [test] }
}

const { root } = setUpCheckout(FLAT)
const changed = setUpCheckout(MOVED, { expected: 2 })

it("leaves out a test that has only moved in today's suite, but not one that has changed", () => {
  expect(runsElsewhere(FLAT, root, setUpCheckout(MOVED), [])).toBe(true)
  expect(runsElsewhere(FLAT, root, changed, [])).toBe(false)
})

it('leaves a test to a later release only if its helpers are the same too', () => {
  expect(runsElsewhere(FLAT, root, changed, [setUpCheckout(MOVED)])).toBe(true)
  expect(runsElsewhere(FLAT, root, changed, [setUpCheckout(MOVED, { helper: 2 })])).toBe(false)
})

it("leaves a unit test to a later release with the same helpers, but never to today's suite", () => {
  const test = 'test/consumer/hold.unit.test.ts'
  const same = setUpCheckout(test)
  expect(runsElsewhere(test, same.root, same, [])).toBe(false)
  expect(runsElsewhere(test, same.root, same, [setUpCheckout(test)])).toBe(true)
  expect(runsElsewhere(test, same.root, same, [setUpCheckout(test, { helper: 2 })])).toBe(false)
})

it('leaves the test of a recipe to a later release only if the recipes and their imports are the same', () => {
  const test = 'test/recipes/shop.int.test.ts'
  const withExamples = ({ recipe = 1, imported = 1 }): Checkout => {
    const checkout = setUpCheckout(test)
    for (const [path, text] of [
      ['examples/recipes/shop.ts', `import { m } from '../orders/m.js'\nexport const n = m + ${recipe}`],
      ['examples/orders/m.ts', `export const m = ${imported}`],
    ] as const) {
      mkdirSync(join(checkout.root, dirname(path)), { recursive: true })
      writeFileSync(join(checkout.root, path), text)
    }
    return checkout
  }
  const same = withExamples({})
  const runsIn = (...later: Checkout[]) => runsElsewhere(test, same.root, same, later)
  expect([runsIn(), runsIn(withExamples({}))]).toEqual([false, true])
  expect(runsIn(withExamples({ recipe: 2 }), withExamples({ imported: 2 }))).toBe(false)
})
