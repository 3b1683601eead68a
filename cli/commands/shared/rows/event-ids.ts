// An ID may be pasted in upper case, in quotes or as a list. But a row that was written by hand can have any ID, so
// each argument is looked up as it was typed, and only then in its tidy form.

import { isUuid, uuidArgument } from '../../input-text.js'

/** All IDs that the arguments could mean. */
export function possibleIds(typed: readonly string[]): string[] {
  return [...new Set([...typed, ...typed.flatMap(tidyIds)])]
}

/** The IDs that the arguments mean, once it is known which of the `possibleIds` exist. */
export function meantIds(typed: readonly string[], exists: (eventId: string) => boolean): string[] {
  return [...new Set(typed.flatMap((text) => (exists(text) ? [text] : tidyIds(text))))]
}

/** For a command that takes one ID: the argument as typed, then its tidy form. */
export function spellingsOf(typed: string): string[] {
  return isIdList(typed) ? [typed] : possibleIds([typed])
}

/** Whether the argument holds several different IDs. */
export function isIdList(typed: string): boolean {
  return new Set(tidyIds(typed)).size > 1
}

/** Only UUIDs are tidied. Any other text is an ID of its own. */
function tidyIds(text: string): string[] {
  const ids = text
    .split(/[\s,;[\]]+/)
    .map(uuidArgument)
    .filter((id) => id !== '')
  return ids.length > 0 && ids.every(isUuid) ? ids : [text]
}
