import { isPlainObject } from '../../../lib/util/json.js'
import type { GatewayResponse, Interceptor } from '../../../local/cloud/index.js'
import { dropOldest } from '../../../local/cloud/recording/bounded-log.js'
import type { EventIds } from './event-ids.js'
import type { Lane } from './find-lanes.js'

/** The most receipts to remember. Without its receipt, we cannot see that a message was handled. */
const MAX_RECEIPTS = 20_000

interface MessageTrailListener {
  /**
   * Called when Lambda receives the event's message from a queue, to pass it to the function.
   * @param times the message's receive count
   */
  readonly onReceived: (eventId: string, queueUrl: string, times: number) => void
}

/** Maps receipts to events, because the call that deletes a message contains only the receipt. */
export class MessageTrail {
  readonly #receipts = new Map<string, string>()
  readonly #ids: EventIds
  readonly #listener: MessageTrailListener

  constructor(ids: EventIds, listener: MessageTrailListener) {
    this.#ids = ids
    this.#listener = listener
  }

  /** Install this in front of the services. It only observes calls, and changes nothing. */
  readonly interceptor: Interceptor = async (call, next) => {
    const response = await next()
    if (call.service === 'sqs' && call.operation === 'ReceiveMessage' && call.caller.kind === 'service')
      this.#note(response, String(call.input['QueueUrl']))
    return response
  }

  /** Returns the event ID for a message that is being deleted, and forgets the receipt. */
  take(receipt: string): string | undefined {
    const eventId = this.#receipts.get(receipt)
    this.#receipts.delete(receipt)
    return eventId
  }

  #note({ statusCode, body }: GatewayResponse, queueUrl: string): void {
    if (statusCode !== 200) return
    const { Messages: messages = [] }: { readonly Messages?: readonly Message[] } = JSON.parse(String(body))
    for (const { ReceiptHandle: receipt, Body: text, Attributes: attributes } of messages) {
      const eventId = this.#ids.inMessage(text)
      if (receipt === undefined || eventId === undefined) continue
      this.#receipts.set(receipt, eventId)
      this.#listener.onReceived(eventId, queueUrl, Number(attributes?.ApproximateReceiveCount ?? 1))
    }
    dropOldest(this.#receipts, MAX_RECEIPTS)
  }
}

interface Message {
  readonly ReceiptHandle?: string
  readonly Body?: string
  readonly Attributes?: { readonly ApproximateReceiveCount?: string }
}

/** The events that came through this lane in an invocation: a batch from its queue, or one event from its rule. */
export function eventIdsInInvocation(
  payload: string,
  { queue, route }: Lane,
  ids: EventIds,
): readonly string[] {
  const input: unknown = JSON.parse(payload)
  if (!isPlainObject(input)) return []
  if (queue === undefined)
    return route.matches({ envelope: input }) ? [ids.inMessage(payload) ?? []].flat() : []
  return [input['Records']]
    .flat()
    .filter(isPlainObject)
    .filter(({ eventSourceARN }) => eventSourceARN === queue.arn)
    .flatMap(({ body }) => ids.inMessage(body) ?? [])
}
