import { writeFile } from 'node:fs/promises'
import { homedir, tmpdir } from 'node:os'
import type { CheckResult, Verdict } from '../../accept/check.js'
import { plural, printable, printableLines } from '../text.js'
import type { Target } from './target.js'

export interface Report {
  /** The version of this package. */
  readonly version: string
  readonly ranOn: Target['kind']
  readonly region: string
  readonly startedAt: string
  readonly seconds: number
  readonly checks: readonly CheckResult[]
  /** What went wrong outside the checks, such as a failed deployment. */
  readonly problems: readonly string[]
  /** What could not be deleted, and why. Null until the clean-up has finished. */
  readonly leftovers: readonly string[] | null
}

type Identity = Pick<Target, 'account' | 'caller' | 'profile'>

/** Writes `<path>.json` and `<path>.md`, without anything that identifies the account or the person. */
export async function writeReport(path: string, report: Report, identity: Identity): Promise<void> {
  const json = JSON.stringify(
    { ...report, disagreements: report.checks.filter(disagrees).map(({ id }) => id) },
    (_, value: unknown) => (typeof value === 'string' ? redact(value, identity) : value),
    2,
  )
  await writeFile(`${path}.json`, `${printableLines(json)}\n`)
  await writeFile(`${path}.md`, markdown(JSON.parse(json)))
}

/**
 * Removes whatever identifies the account or the person. AWS's errors quote the caller, whose name is often an email
 * address. An access key's ID encodes its account.
 */
export function redact(text: string, { account, caller, profile }: Identity): string {
  const folders = [tmpdir(), homedir()].filter((folder) => folder.length > 1)
  return folders
    .reduce((rest, folder) => rest.replaceAll(folder, 'FOLDER'), text)
    .replaceAll(caller, 'CALLER')
    .replaceAll(account, 'ACCOUNT')
    .replace(/(?<!\d)\d{12}(?!\d)/g, 'ACCOUNT')
    .replace(/\b(assumed-role|federated-user|user)\/(?!outbox-accept-)[\w+=,.@/-]+/g, '$1/CALLER')
    .replace(/\bA(KIA|SIA|ROA|IDA)[A-Z0-9]{16,}(:[\w+=,.@-]+)?/g, 'KEY')
    .replace(/\bo-[a-z0-9]{10,32}\b/g, 'ORGANISATION')
    .replace(/:(role|policy)\/(?!outbox-accept-)[\w+=,.@/-]+/g, ':$1/NAME')
    .replace(/\bprofile\b.*/gi, (rest) => (profile ? rest.replaceAll(profile, 'PROFILE') : rest))
}

const VERDICTS: readonly (Verdict | 'not settled')[] = [
  'pass',
  'fail',
  'same',
  'differs',
  'not settled',
  'not run',
]

/** For example `12 checks: 11 pass, 1 not run`. */
export function summary(checks: readonly CheckResult[]): string {
  const counts = VERDICTS.flatMap((verdict) => {
    const { length } = checks.filter((check) => outcomeOf(check) === verdict)
    return length === 0 ? [] : [`${length} ${verdict}`]
  })
  return `${plural(checks.length, 'check')}: ${counts.join(', ')}`
}

/** An observation without a result neither agrees nor disagrees with the local cloud. */
function outcomeOf({ actual, verdict }: CheckResult): string {
  return actual.startsWith('not settled') ? 'not settled' : verdict
}

function disagrees(check: CheckResult): boolean {
  return ['fail', 'differs'].includes(outcomeOf(check))
}

const READING_NOTES = [
  "Look at `retry-backoff` first, because every consumer's retries depend on it.",
  'After a `fail`, the column `affects` lists what relies on the assumption. Send us the report before you rely on that part.',
  'After a `not run`, fix the cause in the column `actual`, and run the command again. `transaction-token` needs a conflict, and `consumer-batch` a batch of over ten messages, so those may only need another run.',
  'The checks that begin with `custom-` matter only if you set `customEventBus`. In a Region without v2 buses they are `not run`, which does not fail the run.',
  'Expect `transaction-conflicts` to differ, because the local cloud has no conflicts by default.',
  'Lambda may limit a new account to ten concurrent executions, which can add two minutes to the p99 latency.',
]

const NOT_TESTED = [
  'TTL, KMS keys, VPCs, several Regions, throttling, and the move of old dead letters to S3.',
  'Alarms that take 15 minutes to react, the alarms of a failing or crashing consumer, and notifying a topic.',
  'The schedules of the keeper and the hourly check. The run invokes both directly, and tests only the first hourly check.',
  '`consumer-stalled`, except with a stopped consumer, a disconnected one, and an ordered one that waits briefly.',
  "A `RateLimit`'s pauses, `withTurns` and `handlerTime`. `consumer-rate-limit` has two consumers at 2 events a second, and allows a third start in a second, because a function can wake up late.",
  'A `batch` handler that fails, or that has more than 512 MB. A larger function can reach a higher rate.',
  'Whether `grantPause` allows disabling an event source mapping.',
  "What `doctor` and `verify` read in CloudFormation's stack events after a rollback, or in a nested stack.",
]

function list(items: readonly string[]): string {
  return items.map((item) => `- ${item}`).join('\n')
}

function markdown(report: Report): string {
  const { version, ranOn, region, startedAt, seconds, checks, problems, leftovers } = report
  const disagreements = checks
    .filter(disagrees)
    .map(({ id, kind, expected, actual, dependents }) => [id, kind, expected, actual, dependents.join(', ')])
  const blocks = [
    `# Acceptance report: ${ranOn}`,
    `serverless-outbox ${version} in ${region}, started at ${startedAt}, ${seconds} s.`,
    `**${summary(checks)}.** ${cleanUpStatus(leftovers)}`,
  ]
  const errors = [...problems, ...(leftovers ?? [])]
  if (errors.length > 0) blocks.push('## Problems', printableLines(errors.join('\n')).replace(/^/gm, '    '))
  if (ranOn !== 'local cloud')
    blocks.push(
      `## Where ${ranOn === 'AWS' ? ranOn : 'this endpoint'} and the local cloud disagree`,
      disagreements.length === 0
        ? 'In none of the checks that ran.'
        : table(['check', 'kind', 'local cloud', ranOn, 'affects'], disagreements),
    )
  blocks.push(
    '## Results',
    table(
      ['check', 'expected', 'actual', 'verdict', 'detail'],
      checks.map(({ id, expected, actual, verdict, detail = '' }) => [id, expected, actual, verdict, detail]),
    ),
    '## What each check settles',
    table(
      ['check', 'assumption', 'affects'],
      checks.map(({ id, assumption, dependents }) => [id, assumption, dependents.join(', ')]),
    ),
    '## How to read the results',
    list(READING_NOTES),
    '## What the run does not test',
    list(NOT_TESTED),
  )
  return `${blocks.join('\n\n')}\n`
}

export function cleanUpStatus(leftovers: Report['leftovers']): string {
  if (leftovers === null) return 'The clean-up had not finished.'
  return leftovers.length === 0 ? 'Everything was deleted.' : 'Some resources could not be deleted.'
}

function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const cell = (text: string): string =>
    printable(text.replace(/\s+/g, ' ')).replace(/[\\|<*[&~]|\b_|_\b/g, '\\$&')
  return [header, header.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map(cell).join(' | ')} |`)
    .join('\n')
}

const TEXT_WIDTH = 36
const WRAPPED_LINE = new RegExp(`\\S.{0,${TEXT_WIDTH - 1}}(?= |$)|\\S{${TEXT_WIDTH}}`, 'g')

type TableRow = Readonly<Record<'id' | 'expected' | 'actual' | 'verdict', string>>

/** One row of the table in the terminal. Rows are printed as checks finish, so long texts wrap in fixed columns. */
export function terminalRow({ id, expected, actual, verdict }: TableRow, idWidth: number): string[] {
  const wrap = (text: string): string[] => printable(text.replace(/\s+/g, ' ')).match(WRAPPED_LINE) ?? []
  const columns = [[id], wrap(expected), wrap(actual), [verdict]]
  return Array.from({ length: Math.max(...columns.map(({ length }) => length)) }, (_, line) =>
    columns
      .map((lines, column) => (lines[line] ?? '').padEnd(column === 0 ? idWidth : TEXT_WIDTH))
      .join('  ')
      .trimEnd(),
  )
}
