import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'

/**
 * Returns undefined if the file has more than `maxBytes`. It counts what it reads, because a pipe has no size.
 *
 * @throws the file system's error
 */
export async function readFileUpTo(path: string, maxBytes: number): Promise<Buffer | undefined> {
  // `end` is inclusive, so this reads one byte beyond the limit.
  const bytes = await buffer(createReadStream(path, { end: maxBytes }))
  return bytes.length > maxBytes ? undefined : bytes
}
