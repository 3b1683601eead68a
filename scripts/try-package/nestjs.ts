import { deepStrictEqual, doesNotMatch } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, symlink } from 'node:fs/promises'
import { basename, delimiter, dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { LOOPBACK_ONLY } from '../offline/environment.js'
import { runCommand, type Trial } from './trial.js'

const CONTAINER = 'Shop/Api/TaskDef/web'

/** The arguments of `outbox` in examples/nestjs/README.md. */
export const NEST_COMMAND: string = `local --watch --iam --as ${CONTAINER} --check-calls -- npm start`

/** What a developer's own run leaves in the example's folder. */
const GENERATED = ['node_modules', 'dist', 'cdk.out']

/** This only catches a hang. */
const TIMEOUT_MS = 240_000
const POLL_MS = 200

export const nestAppOf = ({ unpacked }: Trial): string => join(dirname(unpacked), 'nestjs/app')

/** Builds examples/nestjs, runs its server with the container's role, and follows an order to the listener's write. */
export async function runNestApp(trial: Trial): Promise<string> {
  await installApp(trial)
  await runCommand('npm', ['run', 'build'], { cwd: nestAppOf(trial) })
  await useServer(trial, NEST_COMMAND.split(' '), async ({ url, waitFor, hasPrinted }) => {
    const { status, headers } = await placeOrder(url, 'o-1', 0)
    deepStrictEqual(status, 201)
    await waitFor('20 points', async () => (await countPoints(url)) === 20)
    const logged = `Awarding points for request ${headers.get('X-Correlation-Id')}`
    await waitFor("the request's ID in the listener's log", async () => hasPrinted(logged))

    // The nested use case spends points. Its write must fail with a duplicate order, and commit with a new one.
    deepStrictEqual([(await placeOrder(url, 'o-1', 5)).status, await countPoints(url)], [409, 20])
    deepStrictEqual((await placeOrder(url, 'o-2', 21)).status, 422)
    deepStrictEqual((await placeOrder(url, 'o-2', 5)).status, 201)
    await waitFor('35 points', async () => (await countPoints(url)) === 35)
  })
  return 'examples/nestjs builds, and an order reaches its listener through --as, --iam and --check-calls, without a warning'
}

/** Runs a compiled copy of the server from another folder, in the local cloud of the app that `runNestApp` built. */
export async function commitOrderFrom(folder: string, trial: Trial): Promise<void> {
  const server = ['node', join(folder, 'dist/src/main.js')]
  await useServer(
    trial,
    ['local', '--watch', '--as', CONTAINER, '--', ...server],
    async ({ url, waitFor }) => {
      deepStrictEqual((await placeOrder(url, 'o-1', 0)).status, 201)
      await waitFor('20 points', async () => (await countPoints(url)) === 20)
    },
  )
}

interface Server {
  readonly url: string
  readonly waitFor: (what: string, isDone: () => Promise<boolean>) => Promise<unknown>
  readonly hasPrinted: (text: string) => boolean
}

/** Runs `outbox` with these arguments until `use` ends. @throws Error with the output, or if that has a warning */
async function useServer(
  trial: Trial,
  args: readonly string[],
  use: (server: Server) => Promise<void>,
): Promise<void> {
  const cwd = nestAppOf(trial)
  const program = join(cwd, 'node_modules/serverless-outbox/dist/bin/outbox.js')
  const PATH = [join(trial.repository, 'node_modules/.bin'), process.env['PATH']].join(delimiter)
  const child = spawn(process.execPath, [program, ...args], {
    cwd,
    env: { ...process.env, PATH, PORT: '0', NODE_OPTIONS: LOOPBACK_ONLY, CDK_VALIDATION: 'false' },
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: TIMEOUT_MS,
  })
  const closed = once(child, 'close')
  let terminal = ''
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      terminal += text
    })

  async function waitFor<Value>(
    what: string,
    find: () => Promise<Value | false | undefined>,
  ): Promise<Value> {
    while (child.exitCode === null && child.signalCode === null) {
      const found = await find()
      if (found) return found
      await setTimeout(POLL_MS)
    }
    throw new Error(`Expected ${what}, but outbox local has ended or timed out`)
  }

  try {
    const url = await waitFor('a server', async () => /Listening on (http:[/\d.:]+)/.exec(terminal)?.[1])
    await use({ url, waitFor, hasPrinted: (text) => terminal.includes(text) })
  } catch (cause) {
    throw new Error(`${cause}\n${terminal}`, { cause })
  } finally {
    child.kill('SIGINT')
    await closed
  }
  doesNotMatch(terminal, /OutboxWarning/)
}

/**
 * Installs Nest from the app's lock, and adds the packed package. The development tools and the package's dependencies
 * would take most of a minute to install, so the app finds this repository's in its parent folder.
 */
async function installApp(trial: Trial): Promise<void> {
  const { repository, unpacked } = trial
  const cwd = nestAppOf(trial)
  const filter = (path: string): boolean => !GENERATED.includes(basename(path))
  await cp(join(repository, 'examples/nestjs'), cwd, { recursive: true, filter })
  await runCommand('npm', ['ci', '--omit=dev', '--prefer-offline', '--no-audit', '--no-fund'], { cwd })
  await cp(unpacked, join(cwd, 'node_modules/serverless-outbox'), { recursive: true })
  await symlink(join(repository, 'node_modules'), join(cwd, '../node_modules'))
}

function placeOrder(url: string, id: string, pointsSpent: number): Promise<Response> {
  return fetch(`${url}/orders`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ id, customerId: 'c-1', total: 20, pointsSpent }),
  })
}

async function countPoints(url: string): Promise<number> {
  const response = await fetch(`${url}/customers/c-1`)
  deepStrictEqual(response.status, 200)
  const { points } = (await response.json()) as { readonly points: number }
  return points
}
