// Compares sources and event types. One other letter is not a misspelling, because `shop.eu` and `shop.us` both exist.

const SEPARATORS = /[\s._/:-]+/g

/** Whether two names differ at most in case, separators and a plural at the end. */
export function isSpeltAlike(a: string, b: string): boolean {
  const flatten = (name: string): string => name.toLowerCase().replace(SEPARATORS, '')
  return isSameNoun(flatten(a), flatten(b))
}

/** Whether two names have the same words, apart from plurals: `OrdersPlaced` and `OrderPlaced`. */
export function hasSameWords(a: string, b: string): boolean {
  const [first, second] = [splitWords(a), splitWords(b)]
  return first.length === second.length && first.every((word, place) => isSameNoun(word, second[place] ?? ''))
}

/** Like `hasSameWords`, but the case and the separators must be the same too. */
export function differsOnlyInPlurals(a: string, b: string): boolean {
  // This removes the letters that a plural can change from the end of each word.
  const dropEndings = (name: string): string => name.replace(/(?:[eisy]+|[EISY]+)(?![a-z])/g, '')
  return hasSameWords(a, b) && dropEndings(a) === dropEndings(b)
}

function splitWords(name: string): string[] {
  return name
    .replace(/(?<=[a-z\d])(?=[A-Z])/g, ' ')
    .toLowerCase()
    .split(SEPARATORS)
}

function isSameNoun(a: string, b: string): boolean {
  return a === b || isPluralOf(a, b) || isPluralOf(b, a)
}

function isPluralOf(plural: string, singular: string): boolean {
  if (/(s|x|ch|sh)$/.test(singular)) return plural === `${singular}es`
  return plural === `${singular}s` || plural === singular.replace(/y$/, 'ies')
}
