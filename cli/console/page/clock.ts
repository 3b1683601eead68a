import { useEffect, useState } from 'preact/hooks'

/**
 * Returns the local cloud's time, updated every second.
 * @param ahead how far its clock is ahead of the machine's, in milliseconds
 */
export function useNow(ahead: number): number {
  const [machine, setMachine] = useState(Date.now)
  useEffect(() => {
    const timer = setInterval(() => setMachine(Date.now()), 1_000)
    return () => clearInterval(timer)
  }, [])
  return machine + ahead
}

const DATE_TIME = new Intl.DateTimeFormat(undefined, {
  dateStyle: 'medium',
  timeStyle: 'medium',
  hourCycle: 'h23',
})

/** Formats a time as `Mar 5, 2027, 15:02:11`. @param at milliseconds since the epoch */
export function dateTimeText(at: number): string {
  return DATE_TIME.format(at)
}

const EXACT_TIME = new Intl.DateTimeFormat(undefined, {
  month: 'short',
  day: '2-digit',
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  fractionalSecondDigits: 3,
  hourCycle: 'h23',
})

/** Formats a time as `Mar 05, 15:02:11.250`. */
export function exactTimeText(at: number): string {
  return EXACT_TIME.format(at)
}
