// Every reason why `verify` cannot tell whether an event was handled.

export const UNKNOWN_REASONS = {
  queued: 'The events may still be queued',
  paused: 'The consumer is paused',
  undelivered: 'The events may be in the undelivered queue',
  subscriberBehind: 'The subscriber is stopped or behind',
  heldWithoutMessage: 'The consumer holds more events than its queue has messages',
  deadLettersUnread: 'Some dead letters are out of sight',
  tooMany: 'More than 50,000 events are not handled, and a run checks only the oldest',
  effectRunning: 'The handler has started, and has not finished yet',
  effectUnfinished: 'The handler started and never finished',
  noInbox: 'The consumer has no inbox',
  bareEvent: 'The events have no metadata, so the inbox knows them by other IDs',
  inboxUnread: 'The inbox could not be read',
  inboxExpired: 'The inbox does not keep a record that long',
  deadLettersExpired: 'A dead letter may have expired by now',
  inboxChanged: 'The consumer had another name, queue or inbox at that time',
  otherRegion: "Another Region's inbox may have the events",
  versionsRestarted: "The aggregate's versions have started again since",
  noRecords: 'A version of the function recorded nothing, so it may not have used `createConsumer`',
  otherReader: 'Messages left the queue without reaching `createConsumer`',
  filterUnclear: "The consumer's filter may exclude the events",
  noDeployedRule: "No stack that was read has an enabled rule for the events on the outbox's bus",
  handlersUnknown: 'The deployment does not say which types have a handler',
  formerSource: "The consumer still listens to the outbox's former source",
  deploying: "The consumer's stack is still being deployed",
} as const

export type UnknownCode = keyof typeof UNKNOWN_REASONS

export interface UnknownReason {
  readonly code: UnknownCode
  /** A figure or a cause that belongs to this case. */
  readonly detail?: string
}

export function describeReason({ code, detail }: UnknownReason): string {
  return `${UNKNOWN_REASONS[code]}${detail === undefined ? '' : ` (${detail})`}`
}
