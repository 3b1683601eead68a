import { setTimeout as rest, setImmediate } from 'node:timers/promises'
import type { Alarm } from '../../../local/cloud/cloudwatch/alarm.js'
import type { LocalCloud } from '../../../local/cloud/index.js'
import { MINUTE } from '../../../local/cloud/time/clock.js'

/** Real milliseconds between two rounds. Without this pause, advancing the clock would take ten times as long. */
const REST = 2_000

/** Prints a line when an alarm fires or ends, until the signal is aborted. */
export async function printAlarms(
  { alarms, clock }: LocalCloud,
  print: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const untilNextMinute = (): Promise<void> =>
    clock.sleep(MINUTE - (clock.now() % MINUTE), signal, { idle: true })
  const firing = new Set<string>()
  await untilNextMinute()
  while (!signal.aborted) {
    // This wait starts first, because the clock may jump during the round.
    const nextMinute = untilNextMinute()
    for (const alarm of alarms.all()) {
      const { name } = alarm
      const isOn = isFiring(alarms, alarm)
      if (isOn && !firing.has(name)) print(`alarm    ${name} fires`)
      if (isOn) firing.add(name)
      else if (firing.delete(name)) print(`alarm    ${name} has ended`)
      // The cloud answers no call while it evaluates an alarm.
      await setImmediate()
    }
    await Promise.allSettled([nextMinute, rest(REST, undefined, { signal })])
  }
}

function isFiring(alarms: LocalCloud['alarms'], alarm: Alarm): boolean {
  try {
    return alarms.statusOf(alarm).state === 'ALARM'
  } catch {
    // An app's own alarm may use metric math that the local cloud lacks. That must not end the command.
    return false
  }
}
