const MINUTE_SECONDS = 60
const HOUR_SECONDS = 60 * MINUTE_SECONDS
const DAY_SECONDS = 24 * HOUR_SECONDS

/** Formats seconds as `12 s`, `5 min`, `3 h 20 min` or `2 d 4 h`. */
export function ageText(seconds: number): string {
  if (seconds < MINUTE_SECONDS) return `${seconds} s`
  if (seconds < HOUR_SECONDS) return `${Math.floor(seconds / MINUTE_SECONDS)} min`
  if (seconds < DAY_SECONDS)
    return `${Math.floor(seconds / HOUR_SECONDS)} h ${Math.floor((seconds % HOUR_SECONDS) / MINUTE_SECONDS)} min`
  return `${Math.floor(seconds / DAY_SECONDS)} d ${Math.floor((seconds % DAY_SECONDS) / HOUR_SECONDS)} h`
}

/** Formats a count as `1 message` or `2 messages`. It only works for words whose plural adds an s. */
export function plural(count: number, word: string): string {
  return `${count} ${count === 1 ? word : `${word}s`}`
}

/**
 * Control characters, and invisible ones such as U+202E, which reverses the text after it. The two joiners are left
 * out, because emoji and some scripts need them.
 */
const UNPRINTABLE = /(?!\u200c|\u200d)[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu

/** Makes stored text safe to print on one line. It uses JSON's escapes, so a string in JSON keeps its value. */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, (character) =>
    character.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  )
}

/** Like `printable`, but keeps line breaks and tabs. */
export function printableLines(text: string): string {
  return text.replaceAll('\r\n', '\n').replace(/[^\n\t]+/g, printable)
}

/** One JSON document on one line. `JSON.stringify` alone would leave in some characters that terminals obey. */
export function jsonText(value: unknown): string {
  return printable(JSON.stringify(value))
}

/** Quotes a value for a command that the user may paste into a shell. Unprintable characters need bash or zsh. */
export function shellWord(text: string): string {
  if (/^(?!=)[\w./:@=+-]+$/.test(text)) return text
  if (printable(text) === text) return `'${text.replaceAll("'", "'\\''")}'`
  // No Buffer here, because the console's page imports this file.
  const bytes = (character: string): string =>
    Array.from(
      new TextEncoder().encode(character),
      (byte) => `\\x${byte.toString(16).padStart(2, '0')}`,
    ).join('')
  return `$'${text.replace(/['\\!]/g, bytes).replace(UNPRINTABLE, bytes)}'`
}

/** Formats a text table. Each column is as wide as its widest cell. */
export function textTable(header: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const lines = [header, ...rows].map((cells) => cells.map(printable))
  // No spread here, because a function accepts only about 100,000 arguments.
  const widths = header.map((_, column) =>
    lines.reduce((width, cells) => Math.max(width, cells[column]?.length ?? 0), 0),
  )
  return lines.map((cells) =>
    cells
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}

const UNITS = ['bytes', 'KB', 'MB', 'GB', 'TB'] as const

/** Formats a size as `812 bytes` or `3.4 MB`. */
export function bytesText(bytes: number): string {
  let value = bytes
  let unit = 0
  while (value >= 1_000 && unit < UNITS.length - 1) {
    value /= 1_000
    unit += 1
  }
  return `${unit === 0 ? value : value.toFixed(1)} ${UNITS[unit]}`
}

/** One line for each field, with the values aligned. */
export function fieldLines(fields: readonly (readonly [name: string, value: string])[]): string[] {
  const width = Math.max(...fields.map(([name]) => name.length))
  return fields.map(([name, value]) => `${name.padEnd(width)}  ${printable(value)}`)
}

/** Formats a time as ISO 8601. Returns null for NaN, which the time in an edited row may parse to. */
export function isoTime(at: number): string | null {
  return Number.isNaN(at) ? null : new Date(at).toISOString()
}

const MAX_LISTED = 5

/** For example `a, b, c, d, e and 2 more`. */
export function listFirst(names: readonly string[]): string {
  const more = names.length > MAX_LISTED ? ` and ${names.length - MAX_LISTED} more` : ''
  return `${names.slice(0, MAX_LISTED).join(', ')}${more}`
}
