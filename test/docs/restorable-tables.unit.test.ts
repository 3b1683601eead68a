import { expect, it } from 'vitest'
import { codeBlocks, WRITTEN_PAGES } from '../support/docs/pages.js'

it('each table that a page creates has point-in-time recovery, so that the runbook can restore it', () => {
  const tables = WRITTEN_PAGES.flatMap((page) =>
    codeBlocks(page)
      .filter(({ code }) => /new Table(V2)?\(/.test(code))
      .map(({ code }) => ({ page, code })),
  )
  expect(tables.map(({ page }) => page)).toContain('docs/tables.md')
  expect(tables.filter(({ code }) => !code.includes('pointInTimeRecoveryEnabled: true'))).toEqual([])
})

it('the production tables have deletion protection, and a change of `tableProps` keeps it', () => {
  const samples = ['tables', 'guide/07-deploy', 'changing']
    .flatMap((name) => codeBlocks(`docs/${name}.md`))
    .filter(({ code }) => /new TableV2\(this, 'Shipments'|tableProps:/.test(code))
  expect(samples.map(({ code }) => code.includes('deletionProtection: true'))).toEqual([true, true, true])
})
