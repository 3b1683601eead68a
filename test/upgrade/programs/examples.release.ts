import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'

it("the examples compile against today's types", () => {
  const { status, stdout } = spawnSync('node_modules/.bin/tsc', ['-p', '.', '--listFiles'], {
    encoding: 'utf8',
  })
  expect(status, stdout.replace(/^\/.*\n/gm, '')).toBe(0)
  expect(stdout).toContain('/examples/minimal/writer.ts')
  expect(stdout).toContain('/dist/lib/index.d.ts')
})
