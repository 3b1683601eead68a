// Finds the event in a consumer's dead letter. The keeper names an object by it, and the commands search by it.
import { metadataIn, standardDetail } from '../event/detail.js'
import { hasCopiedMetadata } from '../event/envelope.js'
import { isPlainObject, parseJson } from '../util/json.js'

type Members = Readonly<Record<string, unknown>>

interface Content {
  readonly body: string
  readonly attributes: Readonly<Record<string, { readonly StringValue?: string }>>
}

interface LetterEvent {
  /** EventBridge's envelope, unless the body is only its `detail`. */
  readonly envelope?: Members
  /** The outbox's metadata, unchecked. It is empty if the body has none of its own. */
  readonly metadata: Members
  /** A field of the metadata, or else the best guess at it. */
  readonly field: (name: string) => string | null
}

/** It never throws, because a message may be dead for being unreadable. */
export function eventIn({ body, attributes }: Content): LetterEvent {
  const outer = parseJson(body)
  const envelope = isPlainObject(outer) && 'detail-type' in outer ? outer : undefined
  const eventType = envelope?.['detail-type']
  const labels = Object.fromEntries(
    Object.entries(attributes).map(([name, { StringValue }]) => [name, StringValue]),
  )
  if (envelope !== undefined && hasCopiedMetadata(envelope)) {
    // Up to format 6, such a letter's key and some of its labels have the original event's ID. So only the
    // message's ID is sure to find the letter.
    const own = labels['eventType'] === eventType ? labels : { eventType }
    return { envelope, metadata: {}, field: searchIn({ ...own, eventId: undefined }) }
  }
  const detail = standardDetail(envelope === undefined ? outer : envelope['detail'])
  const metadata = metadataIn(detail)
  // Invalid metadata may be why the message died, so that counts too. But it could be the sender's own, so it comes late.
  const lenient = isPlainObject(detail) && isPlainObject(detail['metadata']) ? detail['metadata'] : {}
  return { envelope, metadata, field: searchIn(metadata, labels, lenient, { eventType }) }
}

function searchIn(...places: readonly Members[]): LetterEvent['field'] {
  return (name) => places.map((place) => place[name]).find((value) => typeof value === 'string') ?? null
}
