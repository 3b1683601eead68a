import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Lists the test files of a checkout, as paths such as `test/relay/relay.unit.test.ts`. */
export function testFiles(root: string): string[] {
  return ['test', 'cli/test', 'local/test'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.test.ts'))
      .map((path) => `${folder}/${path.replaceAll('\\', '/')}`),
  )
}

/** Test files share a process, which halves their time. Those that replace modules or leave a class mocked cannot. */
export function needsOwnProcess(file: string): boolean {
  const code = readFileSync(file, 'utf8')
  const leavesMock = /(?<!setUpSqs\()mockClient\([A-Z]/.test(code) && !code.includes('.restore()')
  return leavesMock || /vi\.(mock|resetModules)\(/.test(code)
}

/** Whether a test runs git, or loads the last release's code from the history. A ZIP of the repository has neither. */
export function needsGit(file: string): boolean {
  const code = readFileSync(file, 'utf8')
  const [, imported = ''] = /\{([^}]+)\} from '.+\/earlier-releases\.js'/.exec(code) ?? []
  return /\b(checkOut|release[A-Z])/.test(imported) || code.includes("('git',")
}
