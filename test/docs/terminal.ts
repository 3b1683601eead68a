import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { onTestFinished } from 'vitest'
import { LOOPBACK_ONLY, OFFLINE_VARIABLES } from '../../scripts/offline/environment.js'

/** Variables of the test runner and the developer, which the shell must not inherit. npm needs a proxy's certificate. */
const NOT_INHERITED = /^(AWS_|OUTBOX_|VITEST|NODE_(?!EXTRA_CA_CERTS)|DYNAMODB_ENDPOINT)/
const SETTINGS = {
  ...OFFLINE_VARIABLES,
  NODE_OPTIONS: LOOPBACK_ONLY,
  CDK_VALIDATION: 'false',
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  // npm's default. Under `npm run --silent`, the commands would inherit that level and print nothing.
  npm_config_loglevel: 'notice',
  npm_config_prefer_offline: 'true',
}

/** curl prints a progress meter when its output is not a terminal. */
const QUIET_CURL = 'curl() { command curl --no-progress-meter "$@"; }'

/** How long to wait for more output. */
const SILENCE_TIMEOUT_MS = 90_000

/** Runs commands in bash, as a user would in a terminal. */
export class Terminal {
  folder: string
  #child: ChildProcess | undefined
  #output = ''
  #ended: Promise<unknown> = Promise.resolve()

  constructor(folder: string) {
    this.folder = folder
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null
  }

  /** Starts a command and leaves it running. */
  start(command: string): void {
    const inherited = Object.entries(process.env).filter(([name]) => !NOT_INHERITED.test(name))
    // File descriptor 3 reports the final working directory, so that a `cd` applies to the next command.
    const child = spawn('bash', ['-ec', `exec 2>&1\n${QUIET_CURL}\n${command}\npwd >&3`], {
      cwd: this.folder,
      env: { ...Object.fromEntries(inherited), ...SETTINGS },
      // A separate process group lets Ctrl-C reach all child processes, as in a real terminal.
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore', 'pipe'],
    })
    this.#child = child
    this.#output = ''
    // A multi-byte character can be split between two chunks.
    child.stdout?.setEncoding('utf8').on('data', (text) => {
      this.#output += text
    })
    let folder = ''
    child.stdio[3]?.on('data', (text) => {
      folder += text
    })
    // If the test times out, a detached process group would outlive this process.
    onTestFinished(() => {
      if (child.exitCode === null && child.signalCode === null) process.kill(-Number(child.pid), 'SIGKILL')
    })
    this.#ended = once(child, 'close').then(() => {
      if (folder !== '') this.folder = folder.trim()
    })
  }

  /**
   * Runs a command until it exits.
   * @returns what it printed
   * @throws Error with the whole output, if the command fails
   */
  async run(command: string): Promise<string> {
    this.start(command)
    await this.#ended
    if (this.#child?.exitCode !== 0)
      throw new Error(`Expected \`${command}\` to exit with 0, got ${this.#printed()}`)
    return this.#output
  }

  /**
   * Waits until the running command has printed the expected output.
   * @param find gets the output since the last match, and returns the index at which its match ends
   * @throws Error with that output, if the command exits or stays silent for too long
   */
  async waitFor(find: (output: string) => number | undefined): Promise<void> {
    for (;;) {
      const end = find(this.#output)
      if (end !== undefined) {
        this.#output = this.#output.slice(end)
        return
      }
      const stdout = this.isRunning ? this.#child?.stdout : undefined
      if (stdout === undefined || stdout === null)
        throw new Error(`The command exited with ${this.#printed()}`)
      const more = once(stdout, 'data', { signal: AbortSignal.timeout(SILENCE_TIMEOUT_MS) })
      await Promise.race([more, this.#ended]).catch((cause: unknown) => {
        throw new Error(`Timed out waiting for output. Exit code: ${this.#printed()}`, { cause })
      })
    }
  }

  /** Sends Ctrl-C to the running command, if there is one. */
  async interrupt(): Promise<void> {
    const pid = this.#child?.pid
    if (this.isRunning && pid !== undefined) process.kill(-pid, 'SIGINT')
    await this.#ended
  }

  #printed(): string {
    return `${this.#child?.exitCode ?? 'none yet'}:\n${this.#output}`
  }
}
