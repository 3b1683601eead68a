// What `cdk synth` and `outbox doctor` both say about a user's table.

import { DEFAULT_TTL_ATTRIBUTE } from '../environment.js'

/** Starts with `ob` like the outbox's other attributes, so the user's items don't have it. */
const OWN_TTL_ATTRIBUTE = 'obExpiresAt'

/**
 * The attribute to switch TTL on for, in a table that has none yet. It is never the default, because `expiresAt` is a
 * common field of business data, and TTL would delete those items.
 */
export function proposedTtlAttribute(configured: string): string {
  return configured === DEFAULT_TTL_ATTRIBUTE ? OWN_TTL_ATTRIBUTE : configured
}

export function ttlCaution(attribute: string): string {
  return `DynamoDB then deletes every item whose \`${attribute}\` has passed, including your own`
}
