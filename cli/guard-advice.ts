/**
 * What to do if an error's message names a Deny in a resource's policy, which no added permission overrides. AWS does not
 * say which statement it was. Undefined for any other message.
 */
export function guardAdvice(message: string): string | undefined {
  if (!message.includes('explicit deny in a resource-based policy')) return undefined
  return (
    "if the Deny in the resource's policy is the outbox's guard, assume a role that has `outbox.grantOnCall`, or " +
    '`outbox.grantErase` to erase (see docs/security.md#the-on-call-role)'
  )
}
