// Reads a procedure from its page, and takes its steps on the running app.

import { expect } from 'vitest'
import { signIn } from '../../../cli/test/commands/set-up.js'
import { runCli } from '../../support/cli/run-cli.js'
import { shellLines, shellWords } from '../../support/docs/shell.js'
import { cloud, deploy, version, write } from './running-app.js'
import type { Version } from './set-up.js'
import { sectionOf, stepsOf } from './steps.js'

/** The commands in blocks and in the text. The runbook leaves out `npx`. */
function commandsOf(text: string): string[] {
  return [...text.matchAll(/```sh\n([^`]+)```|`((?:npx|outbox) [^`]+)`/g)]
    .flatMap(([, block, inline = '']) => shellLines(block ?? inline))
    .map((line) => line.replace(/^outbox .*--stack /, 'npx $&'))
    .filter((line) => line.startsWith('npx '))
}

/** The commands below a heading, up to the next one. */
export function commandsIn(page: string, heading: string): string[] {
  return commandsOf(sectionOf(page, heading))
}

/** Runs a command as the on-call role of its `--stack`, and answers every question with yes. */
export async function attempt(command: string): Promise<{ code: number; printed: string }> {
  await signIn(cloud, `${/--stack (\S+)/.exec(command)?.[1]}/OnCall`)
  const words = [...shellWords(command).slice(2), '--endpoint-url', cloud.endpoint, '--region', cloud.region]
  let result = await runCli(words, async () => 'y')
  // Every 15 minutes, the keeper hides the dead letters for a moment. A reader would then try again.
  if (/someone else is reading/.test(result.out + result.error)) {
    await cloud.clock.advance('10s')
    result = await runCli(words, async () => 'y')
  }
  return { code: result.code, printed: `$ ${command}\n${result.out}${result.error}` }
}

/** The problems that `doctor` has printed, apart from the dead letters that wait before each procedure. */
function unexpectedProblems(printed: string): string[] {
  return printed.split('\n').filter((line) => line.startsWith('problem ') && !/dead.letter/.test(line))
}

/** @returns all that the command printed */
export async function type(command: string, expectedCode = 0): Promise<string> {
  const { code, printed } = await attempt(command)
  if (command.includes(' doctor ') && expectedCode === 0) {
    expect(printed).toMatch(/^ok /m)
    expect(unexpectedProblems(printed), printed).toEqual([])
  } else expect(code, printed).toBe(expectedCode)
  // The shop's role may not look into a former table of the stock service.
  const checked = printed.replace(/^unknown +left behind +Cannot check the former table Stock-.*/gm, '')
  expect(checked).not.toMatch(/lack permission|not authorized|^unknown /m)
  return printed
}

/** Redrives the dead letters of those consumers that have some. */
export async function redriveAll(): Promise<void> {
  const status = await type('npx outbox status --stack Shop')
  for (const [, name] of status.matchAll(/^consumer (\w+) .* [1-9]\d* dead/gm))
    await type(`npx outbox redrive --consumer ${name} --all --stack Shop`)
}

async function repeatUntil(command: string, wanted: RegExp): Promise<string> {
  let printed = await type(command)
  for (let tries = 0; tries < 10 && !wanted.test(printed); tries += 1) {
    await cloud.clock.skip('2m')
    printed = await type(command)
  }
  expect(printed).toMatch(wanted)
  return printed
}

export interface Reading {
  /**
   * What each `cdk deploy` changes. The page's last one deploys all that remain. A command that names a stack deploys
   * them to that stack alone.
   */
  readonly changes?: readonly Partial<Version>[]
  /** What the reader does by hand, before the commands of a step that has these words. */
  readonly byHand?: Readonly<Record<string, (step: string) => unknown>>
  /** Fills in a command's placeholders, or repeats it for several stacks. Returns undefined if it does not apply. */
  readonly fill?: (command: string, step: string) => string | string[] | undefined
  /** What a step that says "Wait until" or "Repeat" waits for in its last `outbox` command's output. */
  readonly until?: RegExp
}

/**
 * Takes the numbered steps below a heading, or runs its commands if it has none. Before each step that has a command, an
 * order comes in, and its reminder falls due.
 *
 * @returns all that the commands printed
 */
export async function follow(page: string, heading: string, reading: Reading = {}): Promise<string> {
  const { changes = [], byHand = {}, fill = (command) => command, until = /./ } = reading
  const section = sectionOf(page, heading)
  const steps = stepsOf(section)
  expect([...commandsOf(section), ...Object.keys(byHand)]).not.toEqual([])
  // Otherwise a reworded step would be left out silently.
  for (const words of Object.keys(byHand)) expect(steps.join('')).toContain(words)
  const lastDeployment = steps.findLast((step) => step.includes('npx cdk deploy'))
  const remaining = [...changes]
  let printed = ''
  for (const step of steps) {
    if (/few minutes/.test(step)) await cloud.clock.skip('3m')
    for (const [words, act] of Object.entries(byHand)) if (step.includes(words)) await act(step)
    const commands = commandsOf(step).flatMap((command) => fill(command, step) ?? [])
    if (commands.length === 0) continue
    await write(1_000)
    await cloud.clock.advance('1m')
    const awaited =
      /Wait until|Repeat/.test(step) && commands.findLast((one) => one.startsWith('npx outbox '))
    // After `resume`, a step waits for the backlog, whatever the earlier steps have waited for.
    const wanted = step.includes('0 `pending`, or only') ? /^pending +0$/m : until
    for (const command of commands) {
      const stack = /^npx cdk deploy (?:--exclusively )?(\w+)$/.exec(command)?.[1]
      if (command === awaited) printed += await repeatUntil(command, wanted)
      else if (command.startsWith('npx outbox ')) printed += await type(command)
      else if (stack !== undefined) await deploy(Object.assign({}, ...remaining), stack)
      else if (command.startsWith('npx cdk deploy') && remaining.length > 0)
        await deploy(
          Object.assign({}, ...remaining.splice(0, step === lastDeployment ? remaining.length : 1)),
        )
    }
  }
  expect(version).toMatchObject(Object.assign({}, ...changes))
  return printed
}
