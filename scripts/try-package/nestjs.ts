import { deepStrictEqual, doesNotMatch } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, symlink } from 'node:fs/promises'
import { basename, delimiter, dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { LOOPBACK_ONLY } from '../offline/environment.js'
import { runCommand, type Trial } from './trial.js'

/** The arguments of `outbox` in docs/recipes/nestjs.md. */
export const NEST_COMMAND = 'local --watch --iam --as Shop/Api/TaskDef/web --check-calls -- npm start'

/** What a developer's own run leaves in the example's folder. */
const GENERATED = ['node_modules', 'dist', 'cdk.out']

/** This only catches a hang. */
const TIMEOUT_MS = 240_000
const POLL_MS = 200

/** Builds examples/nestjs, runs its server with the container's role, and follows an order to the listener's write. */
export async function runNestApp(trial: Trial): Promise<string> {
  const cwd = await installApp(trial)
  await runCommand('npm', ['run', 'build'], { cwd })
  const program = join(cwd, 'node_modules/serverless-outbox/dist/bin/outbox.js')
  const PATH = [join(trial.repository, 'node_modules/.bin'), process.env['PATH']].join(delimiter)
  const child = spawn(process.execPath, [program, ...NEST_COMMAND.split(' ')], {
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
    const { status, headers } = await placeOrder(url, 'o-1', 0)
    deepStrictEqual(status, 201)
    await waitFor('20 points', async () => (await countPoints(url)) === 20)
    const logged = `Awarding points for request ${headers.get('X-Correlation-Id')}`
    await waitFor("the request's ID in the listener's log", async () => terminal.includes(logged))

    // The nested use case spends points. Its write must fail with a duplicate order, and commit with a new one.
    deepStrictEqual([(await placeOrder(url, 'o-1', 5)).status, await countPoints(url)], [409, 20])
    deepStrictEqual((await placeOrder(url, 'o-2', 21)).status, 422)
    deepStrictEqual((await placeOrder(url, 'o-2', 5)).status, 201)
    await waitFor('35 points', async () => (await countPoints(url)) === 35)
  } catch (cause) {
    throw new Error(`${cause}\n${terminal}`, { cause })
  } finally {
    child.kill('SIGINT')
    await closed
  }
  doesNotMatch(terminal, /OutboxWarning/)
  return 'examples/nestjs builds, and an order reaches its listener through --as, --iam and --check-calls, without a warning'
}

/**
 * Installs Nest from the app's lock, and adds the packed package. The development tools and the package's dependencies
 * would take most of a minute to install, so the app finds this repository's in its parent folder.
 *
 * @returns the app's folder
 */
async function installApp({ repository, unpacked }: Trial): Promise<string> {
  const cwd = join(dirname(unpacked), 'nestjs/app')
  const filter = (path: string): boolean => !GENERATED.includes(basename(path))
  await cp(join(repository, 'examples/nestjs'), cwd, { recursive: true, filter })
  await runCommand('npm', ['ci', '--omit=dev', '--prefer-offline', '--no-audit', '--no-fund'], { cwd })
  await cp(unpacked, join(cwd, 'node_modules/serverless-outbox'), { recursive: true })
  await symlink(join(repository, 'node_modules'), join(cwd, '../node_modules'))
  return cwd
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
