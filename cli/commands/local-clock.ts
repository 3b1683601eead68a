// The local cloud's clock can be moved forward. Its rows, metrics and stack events then lie in this machine's future.

import { shiftSystemClock } from '../../lib/util/clock.js'
import { LOOPBACK, localFolder, readRunningCloud } from './running-cloud.js'
import { ageText } from './text.js'
import { isAge } from './time-argument.js'

const TIMEOUT = 5_000

const TIME_FLAGS: readonly string[] = ['--since', '--until', '--archive-since']

/**
 * Runs the command by the clock of the local cloud that `--local`, `--endpoint-url` or AWS_ENDPOINT_URL names. It looks for
 * the flags itself, because parsing the command line already turns `--since 1h` into a time.
 */
export async function withLocalClock<T>(
  args: readonly string[],
  note: (line: string) => void,
  command: () => Promise<T>,
): Promise<T> {
  const endpoint = await localEndpoint(args)
  if (endpoint === undefined) return command()
  const lead = await leadOf(endpoint)
  shiftSystemClock(lead)
  if (lead >= 1_000 && TIME_FLAGS.some((flag) => isAge(flagValue(flag, args) ?? '')))
    note(
      `The local cloud's clock is ${ageText(Math.round(lead / 1_000))} ahead, and ages count from its time. ` +
        "An event that was created by this machine's clock looks that much older.",
    )
  try {
    return await command()
  } finally {
    shiftSystemClock(0)
  }
}

async function localEndpoint(args: readonly string[]): Promise<string | undefined> {
  // These can start a cloud of their own.
  if (args[0] === 'accept' || args[0] === 'local') return undefined
  const folder = flagValue('--local', args)
  if (folder !== undefined) return (await readRunningCloud(localFolder(folder || true)))?.endpoint
  const { AWS_ENDPOINT_URL: configured, AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: ignores } = process.env
  const url = flagValue('--endpoint-url', args) ?? (ignores === 'true' ? undefined : configured) ?? ''
  return LOOPBACK.test(url) && URL.canParse(url) ? url : undefined
}

/** Undefined without the flag, and empty if it has no value. */
function flagValue(flag: string, args: readonly string[]): string | undefined {
  const place = args.findIndex((word) => word === flag || word.startsWith(`${flag}=`))
  if (place < 0) return undefined
  const [word = '', next = '-'] = args.slice(place)
  return word.slice(flag.length + 1) || (next.startsWith('-') ? '' : next)
}

/** Milliseconds. It is 0 if the cloud does not answer, which the command then reports. */
async function leadOf(endpoint: string): Promise<number> {
  const { request } = await import('node:http')
  return new Promise((resolve) => {
    request(endpoint, { method: 'HEAD', agent: false, signal: AbortSignal.timeout(TIMEOUT) }, (response) => {
      response.resume()
      resolve(Math.max(0, Number(response.headers['x-local-cloud-time']) - Date.now()) || 0)
    })
      .on('error', () => resolve(0))
      .end()
  })
}
