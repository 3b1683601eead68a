import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { OutOfTime, sanitise } from '../lib/errors.js'

const FORBIDDEN = /[\p{Cc}\p{Cs}\ufffe\uffff\u2028\u2029]/u

describe('OutOfTime', () => {
  it('keeps its cause', () => {
    const cause = new Error('The table failed')
    expect(new OutOfTime('No turn', { cause }).cause).toBe(cause)
  })
})

describe('sanitise', () => {
  it('leaves a short, plain text unchanged', () => {
    expect(sanitise('InvalidArgument: Größe 😀')).toBe('InvalidArgument: Größe 😀')
  })

  it('replaces line breaks, control characters, lone surrogates and noncharacters with spaces', () => {
    expect(sanitise('a\r\nb\tc\u0000d\ud800e\ufffef\uffffg\u2028h\u0085i\n')).toBe('a b c d e f g h i')
  })

  it('returns at most 512 bytes of valid UTF-8', async () => {
    await fc.assert(
      fc.property(
        fc.oneof(
          fc.string({ unit: 'binary', maxLength: 700 }),
          fc.string({ unit: fc.constantFrom('a', 'é', '€', '😀', '\ud800', '\n'), maxLength: 700 }),
        ),
        (text) => {
          const kept = sanitise(text)
          const bytes = Buffer.from(kept)
          expect(bytes.byteLength).toBeLessThanOrEqual(512)
          expect(bytes.toString('utf8')).toBe(kept)
          expect(FORBIDDEN.test(kept)).toBe(false)
        },
      ),
    )
  })

  it.each(['a', 'é', '€', '😀'])('never cuts the character %s in half', (character) => {
    for (const before of ['', 'x', 'xx', 'xxx']) {
      const kept = sanitise(before + character.repeat(600))
      expect(kept).toBe(before + character.repeat([...kept].length - before.length))
      expect(Buffer.byteLength(kept)).toBeGreaterThan(500)
    }
  })
})
