import { describe, expect, it } from 'vitest'
import { decodeText } from '../../lib/util/decode-text.js'

const TEXT = '{\r\n  "name": "Zoë 🚚 \ufffd \ufeff"\r\n}\r\n'
const utf16 = (text: string) => Buffer.from(text, 'utf16le')

describe('decodeText', () => {
  it.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with a BOM', Buffer.from(`\ufeff${TEXT}`)],
    ['UTF-16 LE with a BOM', utf16(`\ufeff${TEXT}`)],
    ['UTF-16 BE with a BOM', utf16(`\ufeff${TEXT}`).swap16()],
    ['UTF-16 LE', utf16(TEXT)],
    ['UTF-16 BE', utf16(TEXT).swap16()],
  ])('reads %s, and changes nothing in the text', (_, bytes) => {
    expect(decodeText(bytes, 'a.json')).toBe(TEXT)
  })

  it('reads an empty file', () => {
    expect(decodeText(Buffer.alloc(0), 'a.json')).toBe('')
  })

  it.each([
    ['Windows-1252', Buffer.from('{\r\n  "name": "Zoë"\r\n}', 'latin1'), 'UTF-8 at line 2, column 14'],
    [
      'a stray byte after wide characters',
      Buffer.from([...Buffer.from('\ufeffé🚚'), 0x80]),
      'UTF-8 at line 1, column 3',
    ],
    ['a file cut inside a character', Buffer.from('a\n🚚').subarray(0, -1), 'UTF-8 at line 2, column 1'],
    ['half a surrogate pair', utf16('\ufeff"\ud83d"'), 'UTF-16 at line 1, column 2'],
    ['UTF-16 with an odd length', utf16('\ufeffabc').subarray(0, -1), 'UTF-16 at line 1, column 3'],
    ['UTF-32', Buffer.from([0xff, 0xfe, 0, 0, 0x7b, 0, 0, 0]), 'UTF-16 at line 1, column 1'],
    [
      'UTF-16 appended to UTF-8',
      Buffer.concat([Buffer.from('{}\n'), utf16('{}')]),
      'UTF-8 at line 2, column 2',
    ],
  ])('refuses %s, with the position', (_, bytes, where) => {
    expect(() => decodeText(bytes, 'a.json')).toThrow(`a.json is not valid ${where}: save it as UTF-8`)
  })
})
