import { type KeptLetter, parseKeptKey, tagOf } from '../../../../lib/dead-letter/kept-letter.js'
import { chunk, mapConcurrently } from '../../../../lib/util/collections.js'
import type { EventFilters } from '../../filter-options.js'
import { possibleIds } from '../rows/event-ids.js'
import { matching } from './choose-letters.js'
import { aggregateOf, type Letter } from './letter.js'
import type { LetterBucket } from './letter-bucket.js'

/** Which letters a command needs. It may get others too, so it still has to choose. */
export interface Search {
  /** Event IDs or message IDs, as the user typed them. */
  readonly ids?: readonly string[]
  readonly filters?: EventFilters
  /** The look may end once this many letters match. @default - it finds them all */
  readonly enough?: number
  /** Whether it also needs the other letters of each match's aggregate and FIFO group. */
  readonly withNeighbours?: boolean
  /** Gets the event's tag from each key that has one, and those letters are not downloaded. */
  readonly onEventTag?: (tag: string) => void
}

export interface KeptFindings {
  readonly letters: readonly Letter[]
  /** How many objects were not downloaded, because their keys show that they don't match. */
  readonly passedOver: number
  /** How many more could match, but were only counted, because it had enough. */
  readonly unread: number
  /** Whether it has also stopped counting those. */
  readonly isCut: boolean
  /** The first error. The other objects were still read. */
  readonly failure?: { readonly error: unknown }
}

const CONCURRENT_OBJECTS = 16
/** Once a search has enough, it counts about one more page of keys. */
const MAX_UNREAD = 1_000

export function countMatches(letters: readonly Letter[], { ids = [], filters = {} }: Search): number {
  return matching(letters, ids, filters).length
}

/** Searches a consumer's bucket. It downloads an object only if the key does not rule it out. */
export class KeptSearch {
  readonly #bucket: LetterBucket
  readonly #toLetter: (kept: KeptLetter, key: string) => Letter
  /** An object never changes, so it is read only once. */
  readonly #objects: Map<string, Letter> = new Map()

  constructor(bucket: LetterBucket, toLetter: (kept: KeptLetter, key: string) => Letter) {
    this.#bucket = bucket
    this.#toLetter = toLetter
  }

  /** It never throws. @param queued the queue's letters, whose neighbours may be in the bucket */
  async find(search: Search, queued: readonly Letter[]): Promise<KeptFindings> {
    const { ids = [], filters = {}, withNeighbours, onEventTag } = search
    // An event can have several letters, and the keys show them all without a download.
    const enough = (ids.length === 0 ? search.enough : undefined) ?? Number.POSITIVE_INFINITY
    const mayMatch = keyFilter(search)
    const letters: Letter[] = []
    const matches = new Set<string>()
    const others: string[] = []
    let failure: KeptFindings['failure']
    let passedOver = 0
    let unread = 0
    const noteFailure = (error: unknown): undefined => {
      failure ??= { error }
    }
    const download = async (keys: readonly string[]): Promise<void> => {
      const read = await mapConcurrently(keys, (key) => this.#read(key).catch(noteFailure), {
        concurrency: CONCURRENT_OBJECTS,
      })
      const found = read.filter((letter) => letter !== undefined)
      for (const letter of found) letters.push(letter)
      for (const { shown } of matching(found, ids, filters)) matches.add(shown.messageId)
    }
    try {
      for await (const keys of this.#bucket.pages()) {
        if (onEventTag) for (const tag of listEventTags(keys)) onEventTag(tag)
        const candidates = keys.filter(mayMatch)
        passedOver += keys.length - candidates.length
        if (withNeighbours) others.push(...keys.filter((key) => !mayMatch(key)))
        for (const part of chunk(candidates, Math.max(enough, CONCURRENT_OBJECTS))) {
          if (matches.size < enough) await download(part)
          else unread += part.length
        }
        if (unread >= MAX_UNREAD)
          return { letters: joined(letters), passedOver, unread, isCut: true, failure }
      }
    } catch (error) {
      noteFailure(error)
    }
    const neighbours = others.filter(neighbourFilter(matching([...letters, ...queued], ids, filters)))
    await download(neighbours)
    return {
      letters: joined(letters),
      passedOver: passedOver - neighbours.length,
      unread,
      isCut: false,
      failure,
    }
  }

  async #read(key: string): Promise<Letter | undefined> {
    const kept = this.#objects.has(key) ? undefined : await this.#bucket.read(key)
    if (kept !== undefined) this.#objects.set(key, this.#toLetter(kept, key))
    return this.#objects.get(key)
  }
}

function listEventTags(keys: readonly string[]): string[] {
  return keys.flatMap((key) => parseKeptKey(key)?.tags?.event ?? [])
}

/** Whether a key's letter can match. A key without tags rules nothing out. */
function keyFilter({ ids = [], filters: { aggregate } = {}, onEventTag }: Search): (key: string) => boolean {
  const messageIds = new Set(possibleIds(ids))
  const events = new Set([...messageIds].map(tagOf))
  const wanted = aggregate && tagOf(`${aggregate.aggregateType}/${aggregate.aggregateId}`)
  return (key) => {
    const { messageId = '', tags } = parseKeptKey(key) ?? {}
    if (tags === undefined) return true
    if (onEventTag !== undefined) return false
    const hasId = ids.length === 0 || messageIds.has(messageId) || events.has(tags.event)
    return hasId && (wanted === undefined || tags.aggregate === wanted)
  }
}

function neighbourFilter(letters: readonly Letter[]): (key: string) => boolean {
  const aggregates = new Set(letters.flatMap((letter) => aggregateOf(letter) ?? []).map(tagOf))
  const groups = new Set(letters.flatMap(({ groupId }) => groupId ?? []).map(tagOf))
  return (key) => {
    const { aggregate = '', group = '' } = parseKeptKey(key)?.tags ?? {}
    return aggregates.has(aggregate) || groups.has(group)
  }
}

/** A letter has two objects if the keepers of two releases have each moved it. */
function joined(letters: readonly Letter[]): Letter[] {
  return [...Map.groupBy(letters, ({ shown }) => shown.messageId).values()].flatMap(([first, ...twins]) => {
    if (first === undefined) return []
    return twins.length === 0 ? first : { ...first, twinKeys: twins.flatMap(({ key }) => key ?? []) }
  })
}
