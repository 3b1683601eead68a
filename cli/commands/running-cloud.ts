import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isPlainObject, parseJson } from '../../lib/util/json.js'
import { shellWord } from './text.js'

/** How other commands reach the local cloud that runs a cloud assembly. */
interface RunningCloud {
  readonly endpoint: string
  readonly region: string
  /** The user's credentials, which may do everything in the local cloud. */
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string }
  /** The ID of the process that runs the cloud. */
  readonly pid: number
}

const FILE = 'outbox-local.json'

/** A local cloud listens only on this address, so a file with any other address was not written by one. */
export const LOOPBACK: RegExp = /^http:\/\/127\.0\.0\.1:\d+\/?$/

/**
 * Saves the cloud's address beside the assembly, in a file that only this user can read.
 *
 * @returns a function that deletes the file, unless another cloud has replaced it since
 */
export async function registerRunningCloud(
  assembly: string,
  cloud: Pick<RunningCloud, 'endpoint' | 'region'> & {
    readonly clientConfig: Pick<RunningCloud, 'credentials'>
  },
): Promise<() => Promise<void>> {
  const path = join(assembly, FILE)
  const { endpoint, region, clientConfig } = cloud
  const running: RunningCloud = { endpoint, region, credentials: clientConfig.credentials, pid: process.pid }
  // Delete the file first, because `writeFile` does not change the mode of an existing file.
  await rm(path, { force: true })
  await writeFile(path, `${JSON.stringify(running, undefined, 2)}\n`, { mode: 0o600 })
  return async () => {
    const now = await readFile(path, 'utf8').then(parsed, () => undefined)
    if (now?.endpoint === endpoint && now.pid === process.pid) await rm(path, { force: true })
  }
}

/** Finds the cloud that runs the assembly. Returns undefined if there is none, or its process was killed. */
export async function readRunningCloud(assembly: string): Promise<RunningCloud | undefined> {
  const running = await readFile(join(assembly, FILE), 'utf8').then(parsed, () => undefined)
  return running !== undefined && LOOPBACK.test(running.endpoint) && isAlive(running.pid)
    ? running
    : undefined
}

/** Undefined if the file is half written, or was not written by a local cloud. */
function parsed(text: string): RunningCloud | undefined {
  const value = parseJson(text)
  return isRunningCloud(value) ? value : undefined
}

function isRunningCloud(value: unknown): value is RunningCloud {
  if (!isPlainObject(value) || !isPlainObject(value['credentials'])) return false
  const { endpoint, region, pid, credentials } = value
  const texts = [endpoint, region, credentials['accessKeyId'], credentials['secretAccessKey']]
  return texts.every((text) => typeof text === 'string') && typeof pid === 'number'
}

export function isAlive(pid: number): boolean {
  try {
    // Signal 0 only tests whether the process exists. https://nodejs.org/api/process.html#processkillpid-signal
    return process.kill(pid, 0)
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM'
  }
}

const DEFAULT_FOLDER = 'cdk.out'

export function localFolder(local: string | true): string {
  return local === true ? DEFAULT_FOLDER : local
}

/** The error message for when no local cloud is running. */
export function noCloud(folder: string): string {
  const assembly = folder === DEFAULT_FOLDER ? '' : ` --assembly ${shellWord(folder)}`
  return `No local cloud runs \`${folder}\`: start it with \`npx serverless-outbox local${assembly}\``
}
