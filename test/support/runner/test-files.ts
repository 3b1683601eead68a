import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Lists the test files of a checkout, as paths such as `test/relay/relay.unit.test.ts`. */
export function testFiles(root: string): string[] {
  return readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts'))
    .map((path) => `test/${path.replaceAll('\\', '/')}`)
}

/** Test files share a process, which halves their time. Those that replace modules or mock a whole class cannot. */
export function needsOwnProcess(file: string): boolean {
  return /vi\.(mock|resetModules)\(|mockClient\([A-Z]/.test(readFileSync(file, 'utf8'))
}
