import { readFileSync } from 'node:fs'

/** The most memory that this process ever held. */
export function peakMegabytes(): number {
  if (process.platform !== 'linux') return process.resourceUsage().maxRSS / 1_024
  // On Linux, `maxRSS` starts at the parent's value, so it would report the benchmark's own memory.
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]) / 1_024
}
