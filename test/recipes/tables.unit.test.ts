import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { checkoutPath } from '../support/checkout-path.js'

const RECIPES = checkoutPath('examples/recipes')

/** From `new TableV2(` to the `})` that has the same indentation. */
const TABLE = /^( *)\S.*new (?:\w+\.)?Table(?:V2)?\([\s\S]*?^\1\}\)/gm

it('every table that a recipe creates has point-in-time recovery, which a restore needs', () => {
  const tables = readdirSync(RECIPES, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => readFileSync(join(RECIPES, file), 'utf8').match(TABLE) ?? [])
  expect(tables).not.toEqual([])
  expect(tables.filter((table) => !table.includes('pointInTimeRecoveryEnabled: true'))).toEqual([])
})
