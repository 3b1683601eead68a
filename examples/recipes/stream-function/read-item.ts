import type { AttributeValue } from 'aws-lambda'

type Image = Record<string, AttributeValue>

/** Turns a record's `NewImage` or `OldImage` into JSON that an event can carry. A missing image gives `{}`. */
export function readItem({ obRevision: _, ...image }: Image = {}): Record<string, unknown> {
  return readMap(image)
}

function readMap(map: Image): Record<string, unknown> {
  return Object.fromEntries(Object.entries(map).map(([name, value]) => [name, readValue(value)]))
}

/** A set becomes an array, and a binary value stays in base64. */
function readValue({ S, N, B, BOOL, M, L, SS, NS, BS }: AttributeValue): unknown {
  if (M !== undefined) return readMap(M)
  if (N !== undefined) return readNumber(N)
  return L?.map(readValue) ?? NS?.map(readNumber) ?? SS ?? BS ?? S ?? B ?? BOOL ?? null
}

/** JavaScript would round a very large number, such as an ID of 20 digits. So that stays a string. */
function readNumber(text: string): number | string {
  return Math.abs(Number(text)) > Number.MAX_SAFE_INTEGER ? text : Number(text)
}
