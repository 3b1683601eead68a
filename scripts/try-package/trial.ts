import { execFile } from 'node:child_process'
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { promisify } from 'node:util'

/** The state that the steps share. */
export interface Trial {
  /** The folder of a user's app, outside of this repository. */
  readonly folder: string
  /** The folder with the unpacked tarball. No dependencies are installed next to it. */
  readonly unpacked: string
  /** The root of this repository. The steps call its compiler and bundler by path. */
  readonly repository: string
  /** The path of the tarball. */
  tarball: string
}

/** Does one thing that a user would do, and returns a one-line summary. @throws Error saying why it failed */
export type Step = (trial: Trial) => Promise<string>

/**
 * Runs the steps in order. It stops at the first failure, because steps depend on the output of earlier ones.
 *
 * @param log receives one line for each step
 */
export async function runSteps(
  all: Readonly<Record<string, Step>>,
  trial: Trial,
  log: (line: string) => void,
): Promise<TrialResult> {
  const steps: Record<string, string> = {}
  for (const [name, step] of Object.entries(all)) {
    const start = performance.now()
    try {
      steps[name] = await step(trial)
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error)
      log(`${name.padEnd(11)} FAILED: ${reason}`)
      return { passed: false, steps, failed: name, reason }
    }
    log(`${name.padEnd(11)} ${steps[name]} (${((performance.now() - start) / 1000).toFixed(1)} s)`)
  }
  return { passed: true, steps }
}

/** The result of a trial: a summary of each step that passed, and the name and reason of the step that failed. */
type TrialResult =
  | { readonly passed: true; readonly steps: Readonly<Record<string, string>> }
  | {
      readonly passed: false
      readonly steps: Readonly<Record<string, string>>
      readonly failed: string
      readonly reason: string
    }

const MAX_OUTPUT_BYTES = 64 * 1024 * 1024

/** Runs a command, and returns its stdout. @throws Error with the command's output, if it fails */
export async function runCommand(
  command: string,
  args: readonly string[],
  { cwd, env = {} }: { readonly cwd: string; readonly env?: Readonly<Record<string, string>> },
): Promise<string> {
  try {
    const { stdout } = await promisify(execFile)(command, [...args], {
      cwd,
      // Clears Node's settings, so that nothing from this repository leaks into the user's app.
      env: {
        ...process.env,
        NODE_PATH: '',
        NODE_OPTIONS: '',
        CDK_VALIDATION: 'false',
        ...env,
      },
      maxBuffer: MAX_OUTPUT_BYTES,
    })
    return stdout.trim()
  } catch (error) {
    const {
      stdout = '',
      stderr = '',
      message = '',
    } = error as {
      readonly stdout?: string
      readonly stderr?: string
      readonly message?: string
    }
    const printed = `${stdout}\n${stderr}`.trim()
    throw new Error(`${command} ${args.join(' ')} failed: ${printed === '' ? message : printed}`, {
      cause: error,
    })
  }
}

/** Installs packages into an app, from npm's cache if possible. */
export async function npmInstall(folder: string, packages: readonly string[]): Promise<void> {
  const flags = ['--prefer-offline', '--no-audit', '--no-fund', '--loglevel', 'error']
  await runCommand('npm', ['install', ...flags, ...packages], { cwd: folder })
}

/** Copies a file from scripts/try-package/app into the user's app. @returns its new path */
export async function copyIntoApp({ folder, repository }: Trial, file: string): Promise<string> {
  const to = join(folder, file)
  await copyFile(join(repository, 'scripts/try-package/app', file), to)
  return to
}

/** Makes a folder with an empty CommonJS project. @returns the folder */
export async function newProject(folder: string): Promise<string> {
  await mkdir(folder)
  await writeFile(join(folder, 'package.json'), '{ "name": "trial", "private": true }\n')
  return folder
}

/** A development dependency with the version that this repository pins, as in `esbuild@0.28.2`. */
export function testedVersion(name: string): string {
  const { devDependencies } = createRequire(import.meta.url)('../../package.json')
  return `${name}@${devDependencies[name]}`
}
