/** An event as the destination receives it, byte for byte as it was written. */
export interface OutgoingEvent {
  /** A v2 bus drops repeats of this ID. */
  readonly id: string
  /** `TYPE#ID`. A v2 bus keeps the events of one aggregate in order. */
  readonly aggregate: string
  readonly source: string
  readonly type: string
  readonly detail: string
  /** ISO 8601. */
  readonly time: string
  readonly traceHeader?: string
}

export interface SendError {
  readonly code: string
  /** A human-readable message. It contains no event data. */
  readonly message: string
}

/** The result for one entry of a call that got a response. */
export type EntryResult =
  | { readonly kind: 'accepted' }
  /** The destination says that this event can never be delivered. */
  | { readonly kind: 'malformed'; readonly error: SendError }
  /** The request rate is too high. Sending the event again later may succeed. */
  | { readonly kind: 'throttled'; readonly error: SendError }
  /** This event's aggregate is throttled. Other aggregates are not affected. */
  | { readonly kind: 'aggregate-throttled'; readonly error: SendError }
  /** The destination failed on this entry: sending it again may succeed. */
  | { readonly kind: 'internal'; readonly error: SendError }
  /** A permission is missing or a setting is wrong. The event can be sent again once that is fixed. */
  | { readonly kind: 'denied'; readonly error: SendError }
  /** This entry was refused. Sending it again at once would not help, unless the error's code `isUnknown` to us. */
  | { readonly kind: 'refused'; readonly error: SendError; readonly isUnknown?: true }

/** The result of a call: either one result per entry, or the reason why the whole call failed. */
export type SendResult =
  | { readonly kind: 'answered'; readonly entries: readonly EntryResult[] }
  /** The call has more bytes than this AWS partition allows. */
  | { readonly kind: 'too-large'; readonly error: SendError }
  /** The whole call was refused. The cause may be one entry, or the configuration. */
  | { readonly kind: 'refused'; readonly error: SendError }
  /** Refused as a whole for a missing permission, which may affect one entry or all of them. */
  | { readonly kind: 'denied'; readonly error: SendError }
  /** The request rate is too high. */
  | { readonly kind: 'throttled'; readonly error: SendError }
  /** The call failed, the destination was unreachable, or the response was lost. The entries may still have been accepted. */
  | { readonly kind: 'unavailable'; readonly error: SendError }

/** Where events go. The methods never throw: they return failures for delivery to handle. */
export interface EventDestination {
  /** The most entries in one call. */
  readonly maxEntries: number
  /** A call's bytes must stay below this. */
  readonly maxBytes: number
  readonly bytesOf: (event: OutgoingEvent) => number
  readonly send: (events: readonly OutgoingEvent[]) => Promise<SendResult>
  /** Sends the heartbeat event, to check whether the destination accepts anything. Returns undefined if it does. */
  readonly healthCheck: () => Promise<SendError | undefined>
}
