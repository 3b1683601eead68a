// The envelope's `detail-type` says what an event is, because that is what the rule matched. A service may answer an
// event with `{ ...event.detail, parcel }` under its own type. The metadata in that detail is about the first event.
// A consumer makes one exception, in `findPlainDefinition`: a standard detail that was only passed on.
import { isUuid } from '../util/guards.js'
import { metadataIn } from './detail.js'

type Envelope = Readonly<Record<string, unknown>>

/** EventBridge gives each event a new UUID and a time. Any other envelope is hand-made, and a test's type may be a placeholder. */
export function isFromEventBridge({ id, time, detail }: Envelope): boolean {
  return isUuid(id) && id !== metadataIn(detail)['eventId'] && Boolean(time)
}

/** Whether the metadata in the envelope's `detail` is about an event of another type. */
export function hasCopiedMetadata(envelope: Envelope): boolean {
  const { eventType } = metadataIn(envelope['detail'])
  return typeof eventType === 'string' && eventType !== envelope['detail-type'] && isFromEventBridge(envelope)
}
