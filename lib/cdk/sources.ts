// Checks the sources that an outbox publishes under, and those that a consumer receives.

import { Token } from 'aws-cdk-lib'
import { RESERVED_SOURCE, SOURCE_MAX_CHARACTERS } from '../limits.js'
import { HEARTBEAT } from '../telemetry/names.js'
import { validationError } from './synth/validation.js'

/** The list goes into a function's variables, which share 4 KB, and into the pattern of EventBridge's archive. */
export const LIST_MAX_BYTES = 1_000

export function listBytes(sources: readonly string[]): number {
  return Buffer.byteLength(JSON.stringify(sources))
}

interface PublishedSources {
  readonly source: string
  readonly additionalSources: readonly string[]
}

export function validatePublishedSources({ source, additionalSources }: PublishedSources): string[] {
  const bytes = listBytes(additionalSources)
  return [
    ...validatePublishedSource('source', source),
    ...additionalSources.flatMap((each) => {
      const path = 'additionalSources[]'
      // The guard would deny the heartbeats of other outboxes on the bus.
      return each === HEARTBEAT.source
        ? [validationError(path, 'differ from the source of the heartbeats', each)]
        : validatePublishedSource(path, each)
    }),
    ...(bytes <= LIST_MAX_BYTES
      ? []
      : [
          `Expected \`additionalSources\` to have at most ${LIST_MAX_BYTES} bytes as JSON, got ${bytes}. Use fewer or shorter sources.`,
        ]),
  ]
}

function validatePublishedSource(path: string, source: string): string[] {
  return RESERVED_SOURCE.test(source)
    ? [validationError(path, 'not begin with `aws.`, which EventBridge reserves for AWS', source)]
    : validateSource(path, source)
}

/** Accepts any source that an event can have, including those of AWS and its partners. */
export function validateSource(path: string, source: string): string[] {
  if (Token.isUnresolved(source)) return []
  if (typeof source !== 'string') return [validationError(path, 'be a string', source)]
  if (source.length < 1 || source.length > SOURCE_MAX_CHARACTERS)
    return [validationError(path, `have 1 to ${SOURCE_MAX_CHARACTERS} characters`, source)]
  return /\p{Surrogate}/u.test(source)
    ? [
        `Expected \`${path}\` to be valid Unicode, got half of a surrogate pair. Check where the text was cut.`,
      ]
    : []
}
