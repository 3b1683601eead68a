// The local cloud's clock can be moved forward. Its rows, metrics and stack events then lie in this machine's future.

import { shiftSystemClock } from '../../lib/util/clock.js'
import { type LocalCloudAddress, withLocalCloudAddress } from './printed-command.js'
import { LOOPBACK, localFolder, readRunningCloud } from './running-cloud.js'
import { ageText } from './text.js'
import { isAge } from './time-argument.js'

const TIMEOUT = 5_000

const TIME_FLAGS: readonly string[] = ['--since', '--until', '--archive-since']

/**
 * Runs the command by the clock of the local cloud that `--local`, `--endpoint-url` or AWS_ENDPOINT_URL names. It looks for
 * the flags itself, because parsing the command line already turns `--since 1h` into a time. The `aws` commands that it
 * prints get that cloud's address.
 */
export async function withLocalClock<T>(
  args: readonly string[],
  note: (line: string) => void,
  command: () => Promise<T>,
): Promise<T> {
  const address = await findAddress(args)
  if (address === undefined) return command()
  // `--local` names a local cloud even if it is too busy to answer.
  const lead =
    (await leadOf(address.endpointUrl)) ?? (flagValue('--local', args) === undefined ? undefined : 0)
  if (lead === undefined) return command()
  shiftSystemClock(lead)
  if (lead >= 1_000 && TIME_FLAGS.some((flag) => isAge(flagValue(flag, args) ?? '')))
    note(
      `The local cloud's clock is ${ageText(Math.round(lead / 1_000))} ahead, and ages count from its time. ` +
        "An event that was created by this machine's clock looks that much older.",
    )
  try {
    return await withLocalCloudAddress(address, command)
  } finally {
    shiftSystemClock(0)
  }
}

async function findAddress(args: readonly string[]): Promise<LocalCloudAddress | undefined> {
  // These can start a cloud of their own.
  if (args[0] === 'accept' || args[0] === 'local') return undefined
  const folder = flagValue('--local', args)
  if (folder !== undefined) {
    const running = await readRunningCloud(localFolder(folder || true))
    return running && { endpointUrl: running.endpoint, region: running.region }
  }
  const { AWS_ENDPOINT_URL: configured, AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: ignores } = process.env
  const url = flagValue('--endpoint-url', args) ?? (ignores === 'true' ? undefined : configured) ?? ''
  return LOOPBACK.test(url) && URL.canParse(url) ? { endpointUrl: url } : undefined
}

/** Undefined without the flag, and empty if it has no value. */
function flagValue(flag: string, args: readonly string[]): string | undefined {
  const place = args.findIndex((word) => word === flag || word.startsWith(`${flag}=`))
  if (place < 0) return undefined
  const [word = '', next = '-'] = args.slice(place)
  return word.slice(flag.length + 1) || (next.startsWith('-') ? '' : next)
}

/** Milliseconds. Undefined if no local cloud answers there. */
async function leadOf(endpoint: string): Promise<number | undefined> {
  const { request } = await import('node:http')
  return new Promise((resolve) => {
    request(endpoint, { method: 'HEAD', agent: false, signal: AbortSignal.timeout(TIMEOUT) }, (response) => {
      response.resume()
      const time = Number(response.headers['x-local-cloud-time'])
      resolve(Number.isNaN(time) ? undefined : Math.max(0, time - Date.now()))
    })
      .on('error', () => resolve(undefined))
      .end()
  })
}
