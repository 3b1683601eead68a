/** `Outside` has the inbox for outside effects. The others have a transactional inbox. */
export const CONSUMERS = ['Standard', 'Fifo', 'Hold', 'Outside'] as const
export type ConsumerName = (typeof CONSUMERS)[number]

/** What a handler does with one try of an event. */
export type Answer = 'ok' | 'fail' | 'later' | 'reject' | 'hang' | 'crash'

/** A handler reads this key, followed by the event's ID, to get its `Answer`. */
export const QUESTION_PREFIX = 'DEPENDENCY#'

/** This key, followed by the aggregate's ID, lists the IDs of the events that took effect, in order. */
export const EFFECTS_PREFIX = 'EFFECTS#'

export function forEachConsumer<Value>(make: (name: ConsumerName) => Value): Record<ConsumerName, Value> {
  return Object.fromEntries(CONSUMERS.map((name) => [name, make(name)])) as Record<ConsumerName, Value>
}
