import type { FiringAlarm } from '../../console/console-state.js'

/** Returns a listener for the firing alarms. It prints a line when one fires or ends. */
export function createAlarmPrinter(print: (line: string) => void): (firing: readonly FiringAlarm[]) => void {
  let before: readonly string[] = []
  return (firing) => {
    const names = firing.map(({ name }) => name)
    for (const name of names) if (!before.includes(name)) print(`alarm    ${name} fires`)
    for (const name of before) if (!names.includes(name)) print(`alarm    ${name} has ended`)
    before = names
  }
}
