import { BatchGetCommand } from '@aws-sdk/lib-dynamodb'
import { HELD_ATTRIBUTE, heldKey } from '../../../../lib/consumer/held-copies.js'
import type { Aggregate, InboxTable } from '../../../../lib/consumer/inbox-store.js'
import type { Place } from '../../../../lib/consumer/order.js'
import { backoff } from '../../../../lib/util/backoff.js'
import { systemClock } from '../../../../lib/util/clock.js'
import { chunk } from '../../../../lib/util/collections.js'
import type { AwsClients } from '../aws/clients.js'

export interface HeldEvent {
  readonly eventId: string
  readonly place: Place
}

const BATCH = 100
const BASE_DELAY = 50
const MAX_DELAY = 2_000

/**
 * Looks for held events' copies at these places, without reading their payloads. Copies cannot be listed, because each
 * has its own partition. A copy stays for a while after its event was handled, so check the inbox afterwards.
 *
 * @param now milliseconds since the epoch
 * @throws the SDK's error
 */
export async function findHeld(
  { documents }: AwsClients,
  inbox: { readonly consumer: string; readonly table: InboxTable },
  aggregate: Aggregate,
  places: readonly Place[],
  now: number,
): Promise<HeldEvent[]> {
  const {
    tableName,
    keys: { partitionKey },
  } = inbox.table
  const wanted = new Map(
    places.map((place) => {
      const key = heldKey(inbox, aggregate, place)
      return [key[partitionKey], { key, place }]
    }),
  )
  const request = {
    ConsistentRead: true,
    ProjectionExpression: '#key, #id, #until',
    ExpressionAttributeNames: {
      '#key': partitionKey,
      '#id': HELD_ATTRIBUTE.eventId,
      '#until': HELD_ATTRIBUTE.validUntil,
    },
  }
  const held: HeldEvent[] = []
  for (const part of chunk([...wanted.values()], BATCH)) {
    let Keys: Record<string, unknown>[] = part.map(({ key }) => key)
    // DynamoDB reads at least one key or throws, so this ends.
    for (let tries = 0; Keys.length > 0; tries += 1) {
      if (tries > 0)
        await systemClock.sleep(backoff({ tries, base: BASE_DELAY, cap: MAX_DELAY, random: Math.random }))
      const { Responses, UnprocessedKeys } = await documents.send(
        new BatchGetCommand({ RequestItems: { [tableName]: { ...request, Keys } } }),
      )
      for (const item of Responses?.[tableName] ?? []) {
        const place = wanted.get(item[partitionKey])?.place
        if (place !== undefined && Number(item[HELD_ATTRIBUTE.validUntil]) > now)
          held.push({ eventId: String(item[HELD_ATTRIBUTE.eventId]), place })
      }
      Keys = UnprocessedKeys?.[tableName]?.Keys ?? []
    }
  }
  return held
}
