// Two recordings are never the same byte for byte. This file replaces the values that differ although nothing that
// an upgrade depends on has changed. Each pattern matches one exact format, so a new format still counts as a change.

import type { RecordedRows } from './recorded-rows.js'

const EVENT_ID = /[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[\da-f]{4}-[\da-f]{12}/g
const SIGNATURE = /(?<=contextSignature[\\": ]+)[\w-]{43}/g
const FENCE_SUFFIX = /(?<=\dZ#)[\da-f]{8}/g
const TIME = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z/g
const EPOCH_SECONDS = /(?<="N": ")\d{10}(?=")/g

/** An event's own time comes from the real clock. All other times come from the recorder's clock. */
const EVENT_TIME = new RegExp(`("(?:occurredAt|time|obTime)[\\\\":{S\\s]+)${TIME.source}`, 'g')

/** Numbers the random values of a `rows.json`, and counts its times from the start of the recording. */
export function normaliseRows(text: string): string {
  const { recordedAt }: RecordedRows = JSON.parse(text)
  const start = Date.parse(recordedAt)
  return [EVENT_ID, SIGNATURE, FENCE_SUFFIX]
    .reduce(numberMatches, text)
    .replace(EVENT_TIME, '$1<time>')
    .replace(TIME, (time) => `<${Date.parse(time) - start} ms>`)
    .replace(EPOCH_SECONDS, (seconds) => `<${Number(seconds) - Math.ceil(start / 1000)} s>`)
}

/** Equal values get the same number, so it still counts where a value is repeated. */
function numberMatches(text: string, pattern: RegExp): string {
  const values = [...new Set(text.match(pattern))]
  return text.replace(pattern, (value) => `<${values.indexOf(value)}>`)
}
