// A result can be a secret that the app shows only once, and stores only as a hash. So the record of an idempotency key has
// it encrypted. The cipher's key comes from the request, so there is none to manage, and only a repeat can read it.

import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'

const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16

/** Returns the nonce, the encrypted text and the authentication tag, in that order. @param secret 32 bytes */
export function encryptResult(json: string, secret: Buffer): Buffer {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, secret, nonce)
  return Buffer.concat([nonce, cipher.update(json, 'utf8'), cipher.final(), cipher.getAuthTag()])
}

/** Returns undefined if the result was encrypted with another secret. */
export function decryptResult(stored: Uint8Array, secret: Buffer): string | undefined {
  const decipher = createDecipheriv(CIPHER, secret, stored.subarray(0, NONCE_BYTES), {
    authTagLength: TAG_BYTES,
  })
  decipher.setAuthTag(stored.subarray(-TAG_BYTES))
  const json = decipher.update(stored.subarray(NONCE_BYTES, -TAG_BYTES))
  try {
    decipher.final()
  } catch {
    return undefined
  }
  return json.toString('utf8')
}
