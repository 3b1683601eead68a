type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

/** A file is not valid UTF-8 or UTF-16. The message names the file, the position and the fix, and quotes no content. */
export class EncodingError extends Error {
  override readonly name: string = 'EncodingError'
}

/**
 * Decodes a text file as editors and shells save it: UTF-8 or UTF-16, with or without a byte order mark (BOM). The BOM
 * is dropped. Other encodings, such as Windows-1252, cannot be told apart, so they are refused.
 *
 * @param name what the error calls the file, usually its path
 * @throws EncodingError with the line and column of the first invalid character
 */
export function decodeText(bytes: Uint8Array, name: string): string {
  const encoding = encodingOf(bytes)
  const text = decoded(bytes, encoding, { stream: false })
  // No text file contains NUL. It is the sign of UTF-32, or of UTF-16 appended to UTF-8.
  if (text !== undefined && !text.includes('\0')) return text
  const [valid = ''] = (text ?? validStart(bytes, encoding)).split('\0', 1)
  const family = encoding === 'utf-8' ? 'UTF-8' : 'UTF-16'
  throw new EncodingError(`${name} is not valid ${family} at ${positionAfter(valid)}: save it as UTF-8`)
}

/** Where the character that follows this text is, as an editor shows it: `line 2, column 14`. */
export function positionAfter(text: string): string {
  const lines = text.split(/\r\n|\r|\n/)
  return `line ${lines.length}, column ${[...(lines.at(-1) ?? '')].length + 1}`
}

/** Without a BOM, UTF-16 is recognised by the zero byte in its first character, which is ASCII in JSON and in code. */
function encodingOf([first, second]: Uint8Array): Encoding {
  if ((first === 0xff && second === 0xfe) || second === 0) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || first === 0) return 'utf-16be'
  return 'utf-8'
}

/** Returns undefined for invalid bytes. With `stream`, the bytes may end in the middle of a character. */
function decoded(
  bytes: Uint8Array,
  encoding: Encoding,
  options: { readonly stream: boolean },
): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes, options)
  } catch (error) {
    if (Reflect.get(Object(error), 'code') === 'ERR_ENCODING_INVALID_ENCODED_DATA') return undefined
    throw error
  }
}

/** The text before the first invalid character. `TextDecoder` reports no position, so this bisects. */
function validStart(bytes: Uint8Array, encoding: Encoding): string {
  let text = ''
  for (let valid = 0, invalid = bytes.length + 1; invalid - valid > 1; ) {
    const middle = Math.floor((valid + invalid) / 2)
    const start = decoded(bytes.subarray(0, middle), encoding, { stream: true })
    if (start === undefined) invalid = middle
    else [valid, text] = [middle, start]
  }
  return text
}
