// What differs between systems when the local cloud finds, starts and stops dynoxide.
import { type ChildProcess, spawn } from 'node:child_process'
import { createRequire } from 'node:module'

/**
 * The systems that dynoxide is built for. Each has a package, which is an optional dependency of ours.
 * https://github.com/nubo-db/dynoxide/blob/main/npm/dynoxide/platforms.json
 */
export const ENGINE_SYSTEMS: readonly string[] = [
  'darwin-arm64',
  'darwin-x64',
  'linux-arm64',
  'linux-x64',
  'win32-x64',
]

/**
 * The path of the executable, or undefined if its package is not installed.
 * @param from the module whose dependencies are searched
 */
export function dynoxideBinary(
  platform: NodeJS.Platform,
  arch: string,
  from: string = import.meta.url,
): string | undefined {
  const file = platform === 'win32' ? 'dynoxide.exe' : 'dynoxide'
  try {
    return createRequire(from).resolve(`@dynoxide/${platform}-${arch}/${file}`)
  } catch {
    return undefined
  }
}

const DOCKER = 'docker run --rm -d -p 127.0.0.1:8000:8000 amazon/dynamodb-local'

/** Says how to get a DynamoDB on a platform, in the syntax of its shell. */
export function missingEngine(platform: NodeJS.Platform, arch: string): string {
  const system = `${platform}-${arch}`
  const problem = ENGINE_SYSTEMS.includes(system)
    ? `The DynamoDB engine @dynoxide/${system} is not installed. It is an optional dependency, so check that your registry has it, and run: npm install --include=optional.`
    : `No DynamoDB engine is included for ${system}.`
  const commands =
    platform === 'win32'
      ? `in PowerShell: ${DOCKER}; $env:DYNAMODB_ENDPOINT = 'http://127.0.0.1:8000'`
      : `in this terminal: ${DOCKER} && export DYNAMODB_ENDPOINT=http://127.0.0.1:8000`
  return `${problem} To use DynamoDB Local instead, run this ${commands}`
}

/**
 * The engine runs under a shell that kills it as soon as our end of a pipe closes. The system closes the pipe whenever
 * our process exits, even in a crash.
 */
const SUPERVISOR_SCRIPT = [
  '"$0" --port "$1" & engine=$!',
  '(cat <&3; kill -9 "$engine") >/dev/null 2>&1 & watcher=$!',
  'wait "$engine"; code=$?; kill "$watcher"; exit "$code"',
].join('\n')

/** Starts the engine so that it cannot outlive this process. Ctrl-C does not reach it, because it must stop last. */
export function spawnDynoxide(binary: string, port: number): ChildProcess {
  // Keep the keys and tokens in the developer's environment away from the engine.
  const env = { PATH: process.env['PATH'] }
  // Windows ends a child along with Node, unless it is detached. A hidden child does not share our console's Ctrl-C.
  if (process.platform === 'win32')
    return spawn(binary, ['--port', String(port)], {
      env,
      windowsHide: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
  // Detached, because Ctrl-C in a terminal reaches every process in our group.
  return spawn('sh', ['-c', SUPERVISOR_SCRIPT, binary, String(port)], {
    env,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  })
}

/** Ends the engine. Where it runs under a shell, this ends the whole process group. */
export async function killDynoxide(child: ChildProcess): Promise<void> {
  const { pid } = child
  if (pid === undefined || child.exitCode !== null || child.signalCode !== null) return
  const ended = new Promise((resolve) => child.once('close', resolve))
  try {
    process.kill(process.platform === 'win32' ? pid : -pid, 'SIGKILL')
  } catch {
    // The process has just exited by itself.
  }
  await ended
}
