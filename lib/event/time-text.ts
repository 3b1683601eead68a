let latest = { time: Number.NaN, text: '' }

/** The time in ISO 8601. Formatting is slow, and the events and rows of one transaction mostly share their millisecond. */
export function timeText(date: Date): string {
  const time = date.getTime()
  if (time !== latest.time) latest = { time, text: date.toISOString() }
  return latest.text
}
