import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { NEST_COMMAND } from '../../../scripts/try-package/nestjs.js'

const read = (path: string) => readFileSync(path, 'utf8')

it('the trial runs the command that the NestJS recipe shows', () => {
  expect(read('examples/nestjs/README.md')).toContain(`\nnpx outbox ${NEST_COMMAND}\n`)
})

it("the NestJS app pins this repository's development tools, because the trial builds it with those", () => {
  const toolsOf = (path: string) => JSON.parse(read(path)).devDependencies
  expect(toolsOf('package.json')).toMatchObject(toolsOf('examples/nestjs/package.json'))
})

it("the NestJS app's lock leaves out this package, so that a new tarball does not make it stale", () => {
  expect(read('examples/nestjs/package-lock.json')).not.toContain('serverless-outbox')
})
