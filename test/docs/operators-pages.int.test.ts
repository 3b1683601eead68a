import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { run } from '../../lib/cli/run.js'
import { WRITTEN_PAGES } from '../support/docs/pages.js'
import { type ShellCommand, shellCommands, shellWords } from '../support/docs/shell.js'
import { type PageCloud, pageCloud } from './page-cloud.js'
import { runnerOf } from './runner-of.js'
import { findShown } from './shown-output.js'

/** Printed only if the command takes five seconds, as it can on a busy machine. */
const TAKEOVER_PROGRESS = /^[\d,]+ rows?\n$/

let fixture: PageCloud

beforeAll(async () => {
  fixture = await pageCloud()
  const { endpoint, region, clientConfig } = fixture.cloud
  vi.stubEnv('AWS_ENDPOINT_URL', endpoint)
  vi.stubEnv('AWS_REGION', region)
  vi.stubEnv('AWS_ACCESS_KEY_ID', clientConfig.credentials.accessKeyId)
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', clientConfig.credentials.secretAccessKey)
})

afterAll(async () => {
  vi.unstubAllEnvs()
  await fixture?.stop()
})

/** In this process; the cloud's folder is where the reader's `cdk.out` is. @returns what a terminal shows */
async function type(command: string): Promise<{ readonly code: number; readonly printed: string }> {
  // Of a pipe the first part: the rest is not ours.
  const [npx, outbox, ...words] = shellWords(command.replace(/ \| .*$/, ''))
  expect([npx, outbox]).toEqual(['npx', 'outbox'])
  const lines: string[] = []
  const print = (line: string): void => void lines.push(`${line}\n`)
  const args = words.map((word) => (word === '--local' ? `--local=${fixture.folder}` : word))
  const code = await run(args, { out: print, error: print, ask: async () => 'y' })
  return { code, printed: lines.filter((line) => !TAKEOVER_PROGRESS.test(line)).join('') }
}

const COMMANDS = WRITTEN_PAGES.map((page) => ({
  page,
  commands: shellCommands(page).filter(({ command }) => runnerOf(page, command)?.includes('operators-pages')),
})).filter(({ commands }) => commands.length > 0)

it.each(COMMANDS)('$page: each command does what the page shows', async ({ page, commands }) => {
  const names = new Map<string, string>()
  const typed = ({ command }: ShellCommand): string =>
    [...names].reduce((text, [shown, real]) => text.replaceAll(shown, real), command)
  for (const one of commands) {
    const { code, printed } = await type(typed(one))
    const place = `${page}:${one.line}: ${one.command}`
    // The doctor ends with 1 when there are problems, which the page shows.
    expect(code, `${place}\n${printed}`).toBe(/^problem /m.test(one.shown ?? '') ? 1 : 0)
    if (one.shown === undefined) continue
    if (findShown(one.shown, printed, names, true) === undefined) expect(printed, place).toBe(one.shown)
  }
})

it('what only AWS can run is known to the tools', async () => {
  const asked = WRITTEN_PAGES.flatMap((page) =>
    shellCommands(page).filter(({ command }) => runnerOf(page, command) === 'AWS'),
  )
  const [cdk, curl] = await Promise.all([
    promisify(execFile)('node_modules/.bin/cdk', ['--help']),
    promisify(execFile)('curl', ['--help', 'all']),
  ])
  const known = `${cdk.stdout}${curl.stdout}`
  for (const { command } of asked)
    for (const name of command.match(/cdk \w+|(?<=^curl .*)--[\w-]+/g) ?? [])
      expect(known, command).toContain(name)
})
