// The sections of docs/operations.md that have commands or an alarm, and the procedures of other pages.
// Each list is tested by one file, in one local cloud.

export const NO_ALARM = 'No alarm fired'

export const STREAM_FUNCTION = 'A stream function is stuck'

export const DELIVERY = [
  'Not sure? Start here',
  'oldest-pending-age',
  'no-heartbeat',
  'iterator-age',
  'relay-errors',
  'relay-failures',
  'handed-over',
  'outage',
  'denied',
  'rescued',
] as const

export const SWEEPS = [
  'sweeper-errors',
  'sweeps-incomplete',
  'records-unreadable',
  'archive-delay',
  'table-throttles',
  'index-throttles',
] as const

export const DEAD_LETTERS = [
  'bus-dead-letters',
  'dead-letters',
  'new-dead-letters',
  'notices-waiting',
  'redrive-errors',
  'redrives-failed',
  'redrives-refused',
  'consumer-dead-letters',
  'consumer-undelivered',
] as const

export const CONSUMERS = ['consumer-stalled', 'consumer-failing', 'consumer-new-dead-letters'] as const

export const CONNECTIONS = ['Reconnect a consumer', 'Send missed events'] as const

export const SERVICE_ALARMS = [
  'consumer-crashing',
  'keeper-failing',
  'verify-failing',
  'events-missing',
] as const

export const SERVICE_PROCEDURES = ['Follow a request across services', 'Stop a loop'] as const

export const PROCEDURES = [
  'Drain after an outage',
  'Redrive many dead letters',
  'Replace a deleted mapping',
  'Remove an outbox',
] as const

export const RECONNECT_STREAM = 'Reconnect the stream'

/** These are tested with `PROCEDURES`, but are in restore.md, scaling.md and multi-region.md. */
export const RARE_PROCEDURES = [
  'Restore under a new name',
  'Slow the outbox down after an outage',
  'Take over the rows of a lost Region',
  RECONNECT_STREAM,
] as const

/** These are in restore.md, and test/docs/procedures follows them. */
export const REPAIRS = ['Repair damaged items', 'Restore a deleted table'] as const
