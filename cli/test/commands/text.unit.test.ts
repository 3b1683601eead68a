import { expect, it } from 'vitest'
import { ageText, bytesText, jsonText, printable, textTable } from '../../commands/text.js'

it.each([
  [0, '0 s'],
  [59, '59 s'],
  [60, '1 min'],
  [3_599, '59 min'],
  [3_600, '1 h 0 min'],
  [90_000, '1 d 1 h'],
])('ageText formats %i seconds as %s', (seconds, text) => {
  expect(ageText(seconds)).toBe(text)
})

it('textTable escapes control characters', () => {
  expect(
    textTable(
      ['A', 'B'],
      [
        ['\u001b[31mred\n', 'x'],
        ['y', ''],
      ],
    ),
  ).toEqual(['A                    B', '\\u001b[31mred\\u000a  x', 'y'])
})

it('textTable handles more rows than a function call can have arguments', () => {
  const lines = textTable(['A'], Array(150_000).fill(['xyz']))
  expect(lines).toHaveLength(150_001)
  expect(lines.at(-1)).toBe('xyz')
})

it('jsonText escapes control characters without changing the value', () => {
  const value = { id: '\u001b]0;a\u0007 \u009d0;b\u009c \u007f \u2028', text: 'grüße 💬' }
  const text = jsonText(value)
  expect(text).not.toMatch(/[\p{Cc}\u2028]/u)
  expect(text).toContain('grüße 💬')
  expect(JSON.parse(text)).toEqual(value)
})

it("jsonText and printable escape invisible characters without changing the JSON's value", () => {
  const value = { text: 'a\u202eb\u2066c\u200bd\u{e0041}' }
  expect(jsonText(value)).toBe('{"text":"a\\u202eb\\u2066c\\u200bd\\udb40\\udc41"}')
  expect(JSON.parse(printable(JSON.stringify(value)))).toEqual(value)
})

it('printable leaves emoji and other scripts as they are', () => {
  const text = '👩\u200d💻 می\u200cخواهم שלום'
  expect(printable(text)).toBe(text)
})

it.each([
  [0, '0 bytes'],
  [999, '999 bytes'],
  [1_000, '1.0 KB'],
  [3_400_000, '3.4 MB'],
])('bytesText formats %i as %s', (bytes, expected) => {
  expect(bytesText(bytes)).toBe(expected)
})
