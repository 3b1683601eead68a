import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { expect, it } from 'vitest'

it('the claims about types in `fixtures` hold', () => {
  const tsc = ['node_modules/typescript/bin/tsc', '-p', 'test/types', '--pretty', 'false', '--listFiles']
  const { stdout, status } = spawnSync(process.execPath, tsc, { encoding: 'utf8' })

  expect(stdout.match(/^.*error TS\d+.*$/gm) ?? []).toEqual([])
  expect(status).toBe(0)
  for (const fixture of readdirSync('test/types/fixtures'))
    expect(stdout).toContain(`test/types/fixtures/${fixture}`)
})
