import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { access, constants, mkdir, mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pMap from 'p-map'
import { packageManifest } from '../../../lib/util/package-manifest.js'
import { type Suite, type SynthesisedSuite, stackNames, synthesise } from '../../accept/app.js'
import { type CheckResult, notRun, runCheck } from '../../accept/check.js'
import { CheckRun } from '../../accept/checks/context.js'
import { CliError } from '../errors.js'
import { confirmed, EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { fieldLines, plural } from '../text.js'
import { Deployment } from './deployment.js'
import type { AcceptOptions } from './options.js'
import { cleanUpStatus, type Report, summary, terminalRow, writeReport } from './report.js'
import { customBusObstacle, describeError, type Obstacle, type Target } from './target.js'

interface Surroundings {
  readonly terminal: Terminal
  readonly target: Target
  readonly suites: readonly Suite[]
  /** Stops deploying and checking, but never the clean-up. */
  readonly signal: AbortSignal
}

interface Plan {
  readonly name: string
  readonly stacks: readonly SynthesisedSuite[]
  readonly obstacle?: Obstacle
  /** The checks that the obstacle rules out. */
  readonly skipped: readonly CheckResult[]
}

/**
 * A run should cost 0.36 USD in us-east-1, without the free tier. About 210 custom metrics and 210 metrics that alarms
 * watch cost 0.23 USD for two hours. The rest is requests, logs and 1,500 GB-seconds of Lambda. The maximum leaves room
 * for more expensive Regions.
 */
const MAX_COST = '1 USD'
/** A check can wait 15 minutes for a queue's metric. It needs time to cause that metric, and for the alarm to react. */
const CHECK_MINUTES = 30

/** Shows the plan, asks, deploys, checks, reports and cleans up. */
export async function accept(options: AcceptOptions, surroundings: Surroundings): Promise<ExitCode> {
  const { terminal, target, signal } = surroundings
  const folder = await mkdtemp(join(tmpdir(), 'outbox-accept-'))
  const removeFolder = (): void => rmSync(folder, { recursive: true, force: true })
  process.once('exit', removeFolder)
  try {
    const plan = await makePlan(folder, surroundings)
    for (const line of planLines(plan, target)) terminal.error(line)
    if (options.dryRun) return EXIT_CODE.done
    const question = `Create these in account ${target.account}, ${target.region}`
    if (signal.aborted || !(options.local || (await confirmed(terminal, question, options)))) {
      terminal.error('Nothing was created.')
      return EXIT_CODE.failed
    }
    await prepareFolder(options.out)
    return await carryOut(plan, join(options.out, plan.name), surroundings)
  } finally {
    process.off('exit', removeFolder)
    removeFolder()
  }
}

async function makePlan(folder: string, { target, suites }: Surroundings): Promise<Plan> {
  const name = `outbox-accept-${randomBytes(5).toString('hex')}`
  const obstacle = await customBusObstacle(target)
  const stacks: SynthesisedSuite[] = []
  const skipped: CheckResult[] = []
  for (const suite of suites)
    if (suite.needsCustomBus && obstacle !== undefined)
      skipped.push(...suite.checks.map((check) => notRun(check, obstacle.reason)))
    else stacks.push(synthesise(suite, { ...target, name, folder }))
  return { name, stacks, obstacle, skipped }
}

function planLines({ name, stacks, obstacle, skipped }: Plan, target: Target): string[] {
  const isLocal = target.kind === 'local cloud'
  const types = stacks.flatMap(({ resourceTypes }) => resourceTypes).sort()
  const counts = [...new Set(types)].map((type) => `${types.filter((one) => one === type).length} ${type}`)
  const lines = fieldLines([
    ['Account', isLocal ? 'a new local cloud' : `${target.account}, as ${target.caller}`],
    ['Region', target.region],
    ...(target.endpoint === undefined ? [] : [['Endpoint', target.endpoint] as const]),
    ['Bucket', `${name}, for code and templates`],
    ['Stacks', stacks.flatMap(stackNames).sort().join(', ')],
    ...counts.map((count) => ['', count] as const),
    ['Cost', isLocal ? 'none' : `at most ${MAX_COST}, plus about 3 USD if AWS Config records this account`],
  ])
  if (obstacle !== undefined) lines.push(`Skipping ${plural(skipped.length, 'check')}. ${obstacle.reason}`)
  return lines
}

/** Checks the report folder first, so that a wrong path is not discovered only after the run. */
async function prepareFolder(folder: string): Promise<void> {
  try {
    await mkdir(folder, { recursive: true })
    await access(folder, constants.W_OK)
  } catch (cause) {
    throw new CliError(`Cannot write reports to ${folder}. Choose another folder with --out.`, { cause })
  }
}

async function carryOut(plan: Plan, path: string, surroundings: Surroundings): Promise<ExitCode> {
  const { terminal, target, signal } = surroundings
  const start = Date.now()
  const deployment = new Deployment(target)
  const problems = new Set(plan.obstacle?.isProblem ? [plan.obstacle.reason] : [])
  const onProblem = (error: unknown): void => {
    const problem = error === signal.reason ? 'The run was interrupted.' : describeError(error)
    if (!problems.has(problem)) terminal.error(problem)
    problems.add(problem)
  }
  let results: readonly CheckResult[] = []
  let leftovers: Report['leftovers'] = null
  const report = (): Report => ({
    version: packageManifest().version,
    ranOn: target.kind,
    region: target.region,
    startedAt: new Date(start).toISOString(),
    seconds: Math.round((Date.now() - start) / 1000),
    checks: [...results, ...plan.skipped],
    problems: [...problems],
    leftovers,
  })
  const printRest = (): void => printCommands('To delete the rest, run:', deployment, terminal)

  const ticker = setInterval(
    () => terminal.error(`Still working after ${Math.round((Date.now() - start) / 60_000)} min.`),
    60_000,
  )
  // A second ctrl-C or a crash ends the process without running `finally`.
  process.prependOnceListener('exit', printRest)
  try {
    const outputs = await deployAll(plan, deployment, onProblem, surroundings)
    results = await checkAll(plan, outputs, surroundings)
    if (signal.aborted) onProblem(signal.reason)
    // Saved now too, so that the results survive a clean-up that never ends.
    await writeReport(path, report(), target).catch(onProblem)
  } finally {
    terminal.error('Deleting everything. Please wait; on AWS this takes a few minutes.')
    leftovers = await deployment.delete()
    clearInterval(ticker)
    process.off('exit', printRest)
    for (const line of [cleanUpStatus(leftovers), ...leftovers]) terminal.error(line)
    printRest()
  }
  await writeReport(path, report(), target)
  terminal.out(`${summary(report().checks)}. Reports: ${path}.md and ${path}.json`)
  const holds = results.every(({ kind, verdict }) => kind === 'observation' || verdict === 'pass')
  return holds && problems.size === 0 && leftovers.length === 0 ? EXIT_CODE.done : EXIT_CODE.failed
}

function printCommands(heading: string, deployment: Deployment, terminal: Terminal): void {
  const commands = deployment.deleteCommands()
  const hint = '# If subscribers keep a bus from being deleted, see "Clean-up" in docs/acceptance.md.'
  if (commands.length > 0) terminal.error([heading, ...commands, hint].join('\n  '))
}

/** Has an entry for each stack that was deployed. */
type Outputs = Map<SynthesisedSuite, Record<string, string>>

async function deployAll(
  { name, stacks }: Plan,
  deployment: Deployment,
  onProblem: (error: unknown) => void,
  { terminal, signal }: Surroundings,
): Promise<Outputs> {
  const outputs: Outputs = new Map()
  try {
    await deployment.createAssetBucket(name)
  } catch (error) {
    onProblem(error)
    return outputs
  }
  const deploying = stacks.map((stack) =>
    deployment.deploy(stack, signal).then((values) => {
      outputs.set(stack, values)
      terminal.error(`Deployed ${stack.stackName}.`)
    }, onProblem),
  )
  printCommands('If this process is killed, clean up with:', deployment, terminal)
  terminal.error('Deploying. On AWS this takes a few minutes. Ctrl-C stops the run and cleans up.')
  await Promise.all(deploying)
  return outputs
}

async function checkAll(
  { stacks }: Plan,
  outputs: Outputs,
  { terminal, target, signal }: Surroundings,
): Promise<CheckResult[]> {
  const limit = new AbortController()
  const timeUp = new Error(`The check did not finish within ${CHECK_MINUTES} minutes.`)
  const timer = setTimeout(() => limit.abort(timeUp), CHECK_MINUTES * 60_000)
  const run = new CheckRun({ ...target, signal: AbortSignal.any([signal, limit.signal]) })
  const header = { id: 'check', expected: 'expected', actual: 'actual', verdict: 'verdict' }
  const idWidth = Math.max(...[header, ...stacks.flatMap(({ checks }) => checks)].map(({ id }) => id.length))
  const print = (row: typeof header): void => {
    if (!signal.aborted) for (const line of terminalRow(row, idWidth)) terminal.out(line)
  }
  try {
    if (outputs.size > 0) print(header)
    const results = await pMap(stacks, (stack) => {
      const values = outputs.get(stack)
      if (values === undefined)
        return stack.checks.map((check) => notRun(check, 'Its stack was not deployed.'))
      const context = run.context(values)
      return pMap(stack.checks, async (check) => {
        const result = await runCheck(check, context)
        print(result)
        return result
      })
    })
    return results.flat()
  } finally {
    clearTimeout(timer)
    run.close()
  }
}
