import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LocalCloud } from 'serverless-outbox/local'
import { onTestFinished } from 'vitest'
import { synthTimerApp, type TimerAppOptions } from '../../../bench/skip/timer-app.js'

export const IS_LONG: boolean = process.env['OUTBOX_LONG_TESTS'] === '1'

export function synth(options?: TimerAppOptions): Promise<string> {
  return synthTimerApp(mkdtempSync(join(tmpdir(), 'outbox-skip-')), options)
}

/** The cloud stops when the test ends. */
export async function setUp(assembly: string, seed = 1): Promise<LocalCloud> {
  const cloud = await LocalCloud.start({ assembly, seed })
  onTestFinished(() => cloud.stop())
  await cloud.quiet()
  return cloud
}

/** When the function started, each time. */
export function runsOf(cloud: LocalCloud, path: string): number[] {
  return cloud.invocations(cloud.physicalId(`Library/${path}`)).map(({ begin }) => begin.getTime())
}

/** The firing alarms, without their owners' names. */
export function firingAlarms({ alarms }: LocalCloud, among = /./): string[] {
  return alarms
    .all()
    .filter((alarm) => among.test(alarm.name) && alarms.statusOf(alarm).state === 'ALARM')
    .map(({ name }) => name.replace(/^.*[0-9A-F]{8}-/, ''))
    .sort()
}

export async function totalOf(cloud: LocalCloud, name: string): Promise<number> {
  return (await cloud.metrics({ name })).reduce((sum, { value, count }) => sum + value * count, 0)
}
