import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { RecoverPlan } from '../../cli/commands/recover/recover.js'
import type { LeftoverPlan } from '../../cli/commands/recover/recover-leftover.js'
import { LEFTOVER_PRINTER, RECOVER_PRINTER } from '../../cli/commands/recover/report.js'
import { run } from '../../cli/commands/run.js'
import { JSON_DOCUMENTS } from '../../scripts/reference/json-documents.js'
import { WRITTEN_PAGES } from '../support/docs/pages.js'
import { type ShellCommand, shellCommands, shellWords } from '../support/docs/shell.js'
import { expectListedFields } from './json-fields.js'
import { BROKEN, placed, type Shop, startShop } from './operators-shop.js'
import { findShown } from './shown-output.js'

/** Printed only if the command takes five seconds, as it can on a busy machine. */
const TAKEOVER_PROGRESS = /^[\d,]+ rows?\n$/

/**
 * The commands that are left out run in the tutorial's test, contracts-page.int.test.ts, and cli/test/commands/accept,
 * replay and recover. `doctor` is slow, so it runs only where a page shows its output. commands.unit.test.ts parses them all.
 */
const OPERATOR_COMMAND =
  /^npx outbox (?!local\b|accept |contracts |replay --resume |recover |doctor --stack )/

/**
 * A stack without an outbox, a missing event, a handler's dead letter, a consumer on another bus, a stopped aggregate,
 * and a bad release. These run in foreign-consumers.int.test.ts, verify.busy.int.test.ts, test/operations/no-alarm.int.test.ts,
 * forwarded-bus.int.test.ts, skipping-gaps.int.test.ts and runbook-questions.int.test.ts.
 */
const NEEDS_OTHER_STATE =
  / --stack Depot| drop \S+ --consumer \S+ --aggregate | > letter\.json$| Invoices --consumer-stack Billing | OrderList (--to 1 --back|--aggregate) | --again /

/** These pages need a different state. Their commands run in the tutorial's test, test/operations, test/recipes and cli/test/commands/erase. */
const PAGES_WITH_OTHER_TESTS = [
  'docs/guide/01-start.md',
  'docs/operations.md',
  'docs/personal-data.md',
  'examples/recipes/rebuild-a-view/README.md',
]

/** Their commands run in test/docs/procedures. */
const PROCEDURES = /^docs\/guide\/0[78]-/

const NEEDS_AWS = /^npx cdk (bootstrap|deploy|destroy)\b|^curl --aws-sigv4 /

let shop: Shop

beforeAll(async () => {
  shop = await startShop()
  const { endpoint, region, clientConfig } = shop.cloud
  vi.stubEnv('AWS_ENDPOINT_URL', endpoint)
  vi.stubEnv('AWS_REGION', region)
  vi.stubEnv('AWS_ACCESS_KEY_ID', clientConfig.credentials.accessKeyId)
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', clientConfig.credentials.secretAccessKey)
})

afterAll(async () => {
  vi.unstubAllEnvs()
  await shop?.stop()
})

interface Outcome {
  readonly code: number
  /** Both stdout and stderr. */
  readonly printed: string
  readonly stdout: string
}

/** Runs an `outbox` command in this process, with `--local` pointing at the test's cloud. */
async function runCommand(command: string): Promise<Outcome> {
  // In a pipeline, only the first command is ours.
  const [npx, outbox, ...words] = shellWords(command.replace(/ \| .*$/, ''))
  expect([npx, outbox]).toEqual(['npx', 'outbox'])
  const lines: string[] = []
  let stdout = ''
  const error = (line: string): void => void lines.push(`${line}\n`)
  const out = (line: string): void => {
    stdout += line
    error(line)
  }
  const args = words.map((word) => (word === '--local' ? `--local=${shop.folder}` : word))
  const code = await run(args, { out, error, ask: async () => 'y' })
  const printed = lines.filter((line) => !TAKEOVER_PROGRESS.test(line)).join('')
  return { code, printed: printed.replaceAll(`--local ${shop.folder}`, '--local'), stdout }
}

const COMMANDS = WRITTEN_PAGES.filter((page) => !PAGES_WITH_OTHER_TESTS.includes(page))
  .filter((page) => !PROCEDURES.test(page))
  .map((page) => ({
    page,
    commands: shellCommands(page).filter(
      ({ command }) => OPERATOR_COMMAND.test(command) && !NEEDS_OTHER_STATE.test(command),
    ),
  }))
  .filter(({ commands }) => commands.length > 0)

it.each(COMMANDS)('the commands in $page print what the page shows', async ({ page, commands }) => {
  const names = new Map<string, string>()
  const withRealNames = ({ command }: ShellCommand): string =>
    [...names].reduce((text, [shown, real]) => text.replaceAll(shown, real), command)
  for (const one of commands) {
    const { code, printed } = await runCommand(withRealNames(one))
    const place = `${page}:${one.line}: ${one.command}`
    // `doctor` exits with 1 if it finds a problem.
    expect(code, `${place}\n${printed}`).toBe(/^problem /m.test(one.shown ?? '') ? 1 : 0)
    if (one.shown === undefined) continue
    if (findShown(one.shown, printed, names, true) === undefined) expect(printed, place).toBe(one.shown)
  }
})

describe('the JSON fields in docs/reference/json-output.md', () => {
  const ids = {
    dead: '',
    dropped: '',
    scheduled: '',
    orphan: '',
    otherOrphan: '',
    letter: '',
    otherLetter: '',
  }

  beforeAll(async () => {
    shop.cloud.faults.clear()
    const [orphan, otherOrphan] = [placed('j-0'), placed('j-1')]
    ids.orphan = await shop.write(orphan, BROKEN)
    ids.otherOrphan = await shop.write(otherOrphan, BROKEN)
    await writeFile(`${shop.folder}/detail.json`, String((await shop.rowOf(orphan))['obDetail']))
    ids.dead = await shop.write(placed('j-2'), BROKEN)
    ids.dropped = await shop.write(placed('j-3'), BROKEN)
    ids.scheduled = await shop.write(placed('j-4', new Date(Date.now() + 3_600_000)))
    ids.letter = await shop.addDeadLetter('j-5')
    ids.otherLetter = await shop.addDeadLetter('j-6')
    // The relay is still waiting to retry the events of the outage.
    await shop.cloud.clock.advance('30s')
    for (const event of [orphan, otherOrphan]) await shop.deleteRow(event)
  })

  /** The command that each list is compared with, in the order in which they run. */
  const RUNS: Readonly<Record<string, () => string>> = {
    status: () => 'status',
    doctor: () => 'doctor',
    verify: () => 'verify',
    list: () => 'list --status dead',
    show: () => `show ${ids.dead} --no-notice`,
    history: () => 'history Order/j-2',
    redrive: () => `redrive ${ids.dead}`,
    drop: () => `drop ${ids.dropped}`,
    'drop --scheduled --dry-run': () => `drop ${ids.scheduled} --scheduled --dry-run`,
    'drop --history': () => 'drop --history',
    'list --consumer': () => 'list --consumer OrderList --status dead',
    'show --consumer': () => `show ${ids.letter} --consumer OrderList`,
    skip: () => 'skip Order/j-5 --consumer OrderList --to 3',
    'redrive --consumer': () => `redrive ${ids.letter} --consumer OrderList`,
    'drop --consumer': () => `drop ${ids.otherLetter} --consumer OrderList`,
    'orphans list': () => 'orphans list',
    'orphans show': () => `orphans show ${ids.orphan}`,
    'orphans send': () => `orphans send ${ids.orphan} --detail ${shop.folder}/detail.json`,
    'orphans drop': () => `orphans drop ${ids.otherOrphan}`,
    takeover: () => 'takeover --from eu-west-1',
    replay: () => 'replay --aggregate Order/o-3 --from rows',
    'replay --history': () => 'replay --history',
    'archive ls': () => 'archive ls --since 1d',
    erase: () => 'erase Order/o-9 --dry-run',
    resume: () => 'resume --consumer Mail',
    pause: () => 'pause --consumer Mail',
  }

  it.each(Object.entries(RUNS))('are those of `%s`', async (name, command) => {
    const { stdout, printed } = await runCommand(`npx outbox ${command()} --local --json`)
    expect(stdout, printed).not.toBe('')
    expect(stdout).not.toContain('"missing":["')
    expectListedFields(name, JSON.parse(stdout))
  })

  // A real run would need a v2 bus and a second deployment. The compiler checks that these results are whole.
  it('are those of `recover`', () => {
    const recovered = { sent: 1, deleted: 1, kept: 0, failures: [], complete: true }
    expectListedFields('recover', RECOVER_PRINTER.result(recovered, { name: 'Mail' } as RecoverPlan).json)
    const moved = { moved: 1, left: 0, reasons: [], complete: true }
    const plan = { leftover: { kind: 'table', name: 'Former' } } as LeftoverPlan
    expectListedFields('recover --from', LEFTOVER_PRINTER.result(moved, plan).json)
  })

  it('are all compared', () => {
    // contracts-page.int.test.ts compares `contracts`. The tests of list-failing.ts and release-failing.ts compare theirs.
    const failing = ['list', 'redrive'].map((command) => `${command} --consumer --status retrying`)
    const compared = [...Object.keys(RUNS), 'contracts', 'recover', 'recover --from', ...failing]
    expect(Object.keys(JSON_DOCUMENTS).toSorted()).toEqual(compared.toSorted())
  })
})

it('the commands that need AWS use only subcommands and options that cdk and curl have', async () => {
  const commands = WRITTEN_PAGES.flatMap((page) =>
    shellCommands(page).filter(({ command }) => NEEDS_AWS.test(command)),
  )
  const [cdk, curl] = await Promise.all([
    promisify(execFile)('node_modules/.bin/cdk', ['--help']),
    promisify(execFile)('curl', ['--help', 'all']),
  ])
  const known = `${cdk.stdout}${curl.stdout}`
  for (const { command } of commands)
    for (const name of command.match(/cdk \w+|(?<=^curl .*)--[\w-]+/g) ?? [])
      expect(known, command).toContain(name)
})
