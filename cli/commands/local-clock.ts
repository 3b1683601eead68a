// The local cloud's clock can be moved forward. Its rows, metrics and stack events then lie in this machine's future.

import { request } from 'node:http'
import { shiftSystemClock } from '../../lib/util/clock.js'
import { localFolder, readRunningCloud } from './running-cloud.js'

const TIMEOUT = 5_000

/**
 * With `--local`, runs the command by that cloud's clock. It looks for the flag itself, because parsing the command line
 * already turns `--since 1h` into a time.
 */
export async function withLocalClock<T>(args: readonly string[], command: () => Promise<T>): Promise<T> {
  const folder = folderIn(args)
  const cloud = folder === undefined ? undefined : await readRunningCloud(folder)
  if (cloud === undefined) return command()
  shiftSystemClock(await leadOf(cloud.endpoint))
  try {
    return await command()
  } finally {
    shiftSystemClock(0)
  }
}

function folderIn(args: readonly string[]): string | undefined {
  const place = args.findIndex((word) => /^--local(=|$)/.test(word))
  // `accept --local` starts a cloud of its own.
  if (place < 0 || args[0] === 'accept') return undefined
  const [flag = '', next = '-'] = args.slice(place)
  return flag.slice('--local='.length) || localFolder(next.startsWith('-') || next)
}

/** Milliseconds. It is 0 if the cloud does not answer, which the command then reports. */
function leadOf(endpoint: string): Promise<number> {
  return new Promise((resolve) => {
    request(endpoint, { method: 'HEAD', agent: false, signal: AbortSignal.timeout(TIMEOUT) }, (response) => {
      response.resume()
      resolve(Math.max(0, Number(response.headers['x-local-cloud-time']) - Date.now()) || 0)
    })
      .on('error', () => resolve(0))
      .end()
  })
}
