import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { type Checkout, runsElsewhere } from './runs-elsewhere.js'

const FLAT = 'test/consumer/hold.int.test.ts'
const MOVED = 'test/consumer/settle/hold.int.test.ts'

function setUpCheckout(test: string, { expected = 1, helper = 1 } = {}): Checkout {
  const root = mkdtempSync(join(tmpdir(), 'checkout-'))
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

it.each(['test/examples/minimal.int.test.ts', 'test/consumer/hold.unit.test.ts'])(
  'always runs %s',
  (test) => {
    const same = setUpCheckout(test)
    expect(runsElsewhere(test, same.root, same, [same])).toBe(false)
  },
)
