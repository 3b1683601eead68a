/** Values that differ between runs: an event ID, an address, or the suffix of a name that CloudFormation generates. */
const NAME =
  /[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}|127\.0\.0\.1:\d+|(?<=-)(?:[0-9A-F]{12}|[0-9a-f]{12})\b|(?<=#)[0-9a-f]{8}\b/

/** Text that changes over time: times, ages and padding. `…` matches the rest of a line, or any lines if it is alone on its line. */
const CHANGING: readonly (readonly [shown: RegExp, real: string])[] = [
  [/\d{4}-\d\d-\d\dT[\d:.]+Z/, '\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z'],
  [/(?<!\d)\d+ (?:s|min|h|d)\b/, '\\d+ (?:s|min|h|d)'],
  [/seed \d+/, 'seed \\d+'],
  [/added \d+ packages in \d+s/, 'added \\d+ packages.* in \\d+m?s?'],
  [/\d+ bytes compressed/, '\\d+ bytes compressed'],
  [/\d+ in the last/, '\\d+ in the last'],
  [/ {2,}/, ' {2,}'],
  [/(?<=^|\n)…\n/, '(?:[^]*?\\n)??'],
  [/(?<=^|\n)…$/, '[^]*'],
  [/…/, '.*'],
]

/** Has one group per pattern, so a group's index says which pattern matched. */
const VARYING = new RegExp(
  [...CHANGING.map(([shown]) => shown), NAME].map(({ source }) => `(${source})`).join('|'),
  'g',
)

/**
 * Looks for the output that a page shows in the real output.
 * @param names maps the page's IDs and names to those of this run. Newly matched ones are added.
 * @param isComplete whether the output must contain nothing else
 * @returns the index at which the match ends, or undefined if there is no match
 */
export function findShown(
  shown: string,
  output: string,
  names: Map<string, string>,
  isComplete: boolean,
): number | undefined {
  const captured: string[] = []
  let pattern = ''
  let end = 0
  for (const { 0: text, index, ...groups } of shown.matchAll(VARYING)) {
    pattern += RegExp.escape(shown.slice(end, index))
    end = index + text.length
    const [, real] = CHANGING.find((_, place) => groups[place + 1] !== undefined) ?? []
    pattern += real ?? namePattern(text, captured, names)
  }
  pattern += RegExp.escape(shown.slice(end))
  // A long-running command can print other lines in between, such as a heartbeat.
  const between = pattern.replaceAll('\n', '\\n(?:.*\\n)*?')
  const match = (isComplete ? new RegExp(`^${pattern}$`) : new RegExp(`^${between}`, 'm')).exec(output)
  if (match === null) return undefined
  for (const [place, name] of captured.entries()) names.set(name, match[place + 1] ?? '')
  return match.index + match[0].length
}

/** Returns a pattern for the real name. If that is not known yet, the pattern captures it, and `shown` is added to `captured`. */
function namePattern(shown: string, captured: string[], names: ReadonlyMap<string, string>): string {
  const known = names.get(shown)
  if (known !== undefined) return RegExp.escape(known)
  const place = captured.indexOf(shown)
  if (place !== -1) return `\\${place + 1}`
  captured.push(shown)
  return `(${NAME.source})`
}
