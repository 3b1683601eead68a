/**
 * The time from which an event's age counts, in milliseconds since the epoch. For a scheduled event, that is the later
 * of its two times, because `availableAt` can be in the past. It is undefined if the event has no valid time.
 */
export function dueTime(
  occurredAt: string | null,
  { availableAt }: Readonly<Record<string, unknown>>,
): number | undefined {
  const times = [occurredAt, availableAt].map((time) => (typeof time === 'string' && Date.parse(time)) || 0)
  return Math.max(...times) || undefined
}
