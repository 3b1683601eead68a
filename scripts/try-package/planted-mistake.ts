// Proves that the guide's test of the whole app fails for a handler that ignores an error response.

import { readFile, writeFile } from 'node:fs/promises'
import { stripVTControlCharacters } from 'node:util'

/** This text is the same in the mailer's source and in its minified bundle. */
const THROW = /throw (?=new Error\(`The provider answered)/

/** Jest's report of the spy's call. The quotes tell it apart from the line that Node prints for any warning. */
export const SPY_REPORT: RegExp = /"Function .*Mailer.*api\.mail\.test[\s\S]*"code": "OUTBOX_FAILED_CALL"/

/** The error of `localCloudTest` for a warning about the mailer. */
export function fixtureReport(code: string): RegExp {
  return RegExp(`failOnOutboxWarnings.*\\s+- \\[${code}\\] Function .*Mailer`)
}

/** Finds the guide's mailer among these files, and takes out its `throw`. */
export async function plantMistake(files: readonly string[]): Promise<void> {
  for (const file of files) {
    const code = await readFile(file, 'utf8')
    if (THROW.test(code)) return writeFile(file, code.replace(THROW, ''))
  }
  throw new Error(`Expected the guide's mailer in one of these files: ${files.join(', ')}`)
}

/**
 * @param run rejects with the test runner's output if a test fails
 * @param report what that output must contain
 */
export async function expectMistakeFound(run: Promise<unknown>, report: RegExp): Promise<void> {
  const outcome = await run.then(() => 'a passing test', String)
  if (!report.test(stripVTControlCharacters(outcome)))
    throw new Error(`Expected the test to fail with output that matches ${report}, got ${outcome}`)
}
