import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import type { Report } from '../../../commands/accept/report.js'

it("passes every check with --local, whatever the user's AWS settings are", async () => {
  const out = mkdtempSync(join(tmpdir(), 'reports-'))
  const args = ['--import', 'tsx', 'bin/outbox.ts', 'accept', '--local', '--out', out]
  const env = { ...process.env, AWS_PROFILE: 'missing', AWS_USE_FIPS_ENDPOINT: 'true' }

  const { stdout } = await promisify(execFile)(process.execPath, args, { env }).catch((error) =>
    expect.fail(`${error.message}\n${error.stdout}`),
  )

  const [json = '', markdown] = readdirSync(out)
    .sort()
    .map((file) => readFileSync(join(out, file), 'utf8'))
  const report: Report = JSON.parse(json)
  expect(report).toMatchObject({ ranOn: 'local cloud', problems: [], leftovers: [] })
  // A report from AWS presents `expected` as the local cloud's answer, so observations must match too.
  expect(report.checks.filter(({ actual, expected }) => actual !== expected)).toEqual([])
  for (const { id } of report.checks) expect(stdout).toContain(`\n${id} `)

  const sample = /```markdown\n(.*?)```/s.exec(readFileSync('docs/acceptance.md', 'utf8'))?.[1] ?? ''
  // The formatter pads the page's table.
  const rowsWithoutDetail =
    sample
      .replace(/ +/g, ' ')
      .replace(/-{3,}/g, '---')
      .match(/^(\| [^|]+){4}\|/gm) ?? []
  expect(rowsWithoutDetail.length).toBeGreaterThan(2)
  for (const row of rowsWithoutDetail) expect(markdown).toContain(row)
})
