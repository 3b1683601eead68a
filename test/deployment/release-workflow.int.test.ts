import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

const workflow = readFileSync('.github/workflows/release.yml', 'utf8')
const [, step] = /name: Every optional dependency exists\n +run: \|\n((?: {10}.*\n)+)/.exec(workflow) ?? []

/** Runs the step as GitHub does, with a shell function in place of npm. */
function check(npm: string) {
  return spawnSync('bash', ['-e', '-c', `npm() { ${npm}; }\n${step}`], { encoding: 'utf8' })
}

it('a release goes ahead if the registry has every engine', () => {
  expect(check('echo 1.0.0')).toMatchObject({ status: 0, stdout: '' })
})

it.each([
  ['package', 'return 1'],
  ['version', 'return 0'],
])('a release stops if the registry lacks the %s of one engine', (_, answer) => {
  const { status, stdout } = check(`[[ $2 != *darwin-x64@* ]] || ${answer}; echo 1.0.0`)
  expect(status).toBe(1)
  expect(stdout).toMatch(/^::error::@dynoxide\/darwin-x64@\S+ is not in the registry.*\n$/)
})
