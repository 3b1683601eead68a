/**
 * Where the event is in the outbox. It is `gone` if only a consumer's dead letter or the record of a drop tells of it,
 * and `unknown` if its row was edited.
 */
export type EventStatus =
  'pending' | 'retrying' | 'scheduled' | 'dead' | 'dropped' | 'published' | 'archived' | 'gone' | 'unknown'
