import { existsSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { codeBlocks, WRITTEN_PAGES } from '../support/docs/pages.js'
import { shellCommands } from '../support/docs/shell.js'
import { runnerOf } from './runner-of.js'

const WRONG = 'test/docs/wrong-page.md'

/** What the page has people type, and no test. */
function untried(page: string): readonly string[] {
  return shellCommands(page).flatMap(({ line, command }) =>
    command
      .split(' && ')
      .filter((part) => runnerOf(page, part) === undefined)
      .map((part) => `${page}:${line}: nobody runs \`${part}\`: say in test/docs/runner-of.ts who does`),
  )
}

it('every command that a page shows is run by somebody, and one that is not is told', () => {
  expect(WRITTEN_PAGES.flatMap(untried).join('\n')).toBe('')
  expect(untried(WRONG)).toEqual([expect.stringMatching(/^test\/docs\/wrong-page.md:22: nobody runs `rm /)])
})

it('who runs them is there', () => {
  const runners = WRITTEN_PAGES.flatMap((page) =>
    shellCommands(page).flatMap(({ command }) =>
      command.split(' && ').map((part) => runnerOf(page, part) ?? ''),
    ),
  )
  expect([...new Set(runners)].filter((by) => by !== 'AWS' && !existsSync(by))).toEqual([])
})

it('every script of npm that a page names is in package.json', () => {
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'))
  const named = WRITTEN_PAGES.flatMap((page) =>
    [...readFileSync(page, 'utf8').matchAll(/\bnpm run ([\w:-]+)/g)].map(([, name = '']) => name),
  )
  expect(named).toContain('check')
  expect(named.filter((name) => !Object.hasOwn(scripts, name))).toEqual([])
})

it('every block says its language: by it these tests know what to do with it', () => {
  const unnamed = WRITTEN_PAGES.flatMap((page) =>
    codeBlocks(page)
      .filter(({ language }) => language === '')
      .map(({ line }) => `${page}:${line}`),
  )
  expect(unnamed).toEqual([])
})
