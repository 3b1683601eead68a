import { plural } from '../../text.js'
import type { Contents } from './contents.js'
import type { Kind, Leftover } from './leftover.js'

const ITEM: Readonly<Record<Kind, string>> = {
  inbox: 'record',
  bucket: 'dead letter',
  'dead-letter queue': 'dead letter',
  'undelivered queue': 'undelivered event',
  queue: 'waiting event',
  table: 'unsent event',
  source: 'event',
  notices: 'message',
  archive: 'object',
}

/** For example `the former queue Shop-Books-1A2B`. */
export function leftoverText({ kind, name, address, wasNeverDefault }: Leftover): string {
  if (kind === 'inbox') return `the former inbox ${name.slice('inbox:'.length)}`
  if (kind === 'source') return `the ${wasNeverDefault ? 'unlisted' : 'former'} source ${address}`
  return `the former ${kind === 'notices' ? 'queue of notices' : kind} ${name}`
}

/** For example `3 waiting events`. */
export function contentsText({ kind }: Leftover, { count, isLowerBound }: Contents): string {
  if (count === null) return `${ITEM[kind]}s`
  return `${isLowerBound === true ? 'at least ' : ''}${plural(count, ITEM[kind])}`
}

/** For example `2026-11-30`. */
export function dayText(time: number): string {
  return new Date(time).toISOString().slice(0, 10)
}
