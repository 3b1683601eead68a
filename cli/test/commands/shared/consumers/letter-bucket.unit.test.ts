import { S3Client } from '@aws-sdk/client-s3'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { keptText } from '../../../../../lib/dead-letter/kept-letter.js'
import { errorLine } from '../../../../commands/errors.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { LetterBucket } from '../../../../commands/shared/consumers/letter-bucket.js'

const LETTER = { messageId: 'm', sentAt: '2026-01-01T00:00:00.000Z', body: 'secret é', attributes: {} }
const TEXT = keptText(LETTER)
const changed = (change: object): Buffer => Buffer.from(JSON.stringify({ ...JSON.parse(TEXT), ...change }))

/** The letter, or the line that the user sees. */
function read(bytes: Uint8Array): Promise<unknown> {
  const s3 = mockClient(S3Client).callsFake(() => ({ Body: { transformToByteArray: async () => bytes } }))
  const clients = awsClients({ region: 'us-east-1' })
  const bucket = new LetterBucket(clients, 'kept')
  onTestFinished(() => {
    s3.restore()
    bucket[Symbol.dispose]()
    clients.close()
  })
  return bucket.read('key').catch((error: unknown) => errorLine(error, {}))
}

it('reads a letter that an editor saved with a BOM and CRLF', async () => {
  expect(await read(Buffer.from(`\ufeff${TEXT}\r\n`))).toEqual(LETTER)
})

it.each([
  ['in Latin-1', Buffer.from(TEXT, 'latin1'), 'is not UTF-8'],
  ['in UTF-16', Buffer.from(`\ufeff${TEXT}`, 'utf16le'), 'is not UTF-8'],
  ['in UTF-16 without a BOM', Buffer.from('{}', 'utf16le'), 'UTF-8'],
  ['empty', Buffer.alloc(0), 'it is not a JSON object'],
  ['cut short', Buffer.from(TEXT.slice(0, -5)), 'it is not a JSON object'],
  ['without a format', changed({ format: undefined }), '`format` is not 1'],
  ['with an object as its body', changed({ body: { text: 'secret' } }), '`body` is not a string'],
  ['with a number as its group', changed({ groupId: 7 }), '`groupId` is not a string'],
  ['with a malformed attribute', changed({ attributes: { reason: 'secret' } }), '`attributes` is not'],
])('names the cause for an object that is %s, and quotes nothing', async (_, bytes, cause) => {
  const line = await read(bytes)
  expect(line).toContain('s3://kept/key')
  expect(line).toContain(cause)
  expect(line).not.toMatch(/upgrade|secret/i)
})

it('asks for an upgrade only if a later release wrote the letter', async () => {
  expect(await read(changed({ format: 2 }))).toMatch(/format 2.+upgrade/i)
})
