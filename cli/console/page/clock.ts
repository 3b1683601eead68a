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

const TIME = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' })

/** Formats a time as `15:02:11`. @param at milliseconds since the epoch */
export function clockText(at: number): string {
  return TIME.format(at)
}

const DATE_TIME = new Intl.DateTimeFormat(undefined, {
  dateStyle: 'medium',
  timeStyle: 'medium',
  hourCycle: 'h23',
})

/** Like `clockText`, for a time that may be days away. */
export function dateTimeText(at: number): string {
  return DATE_TIME.format(at)
}
