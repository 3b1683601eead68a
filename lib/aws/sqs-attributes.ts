import type { MessageAttributeValue } from '@aws-sdk/client-sqs'

/** Attributes only help people to find a message, so long values are cut. */
const MAX_CHARACTERS = 256

/**
 * Turns strings into SQS message attributes. It leaves out empty values and replaces invalid characters, because SQS
 * rejects both.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SendMessage.html
 */
export function messageAttributes(
  texts: Readonly<Record<string, string>>,
): Record<string, MessageAttributeValue> {
  return Object.fromEntries(
    Object.entries(texts).flatMap(([name, value]) => {
      const allowed = value.replace(/[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, '?')
      const StringValue = [...allowed].slice(0, MAX_CHARACTERS).join('')
      return StringValue === '' ? [] : [[name, { DataType: 'String', StringValue }]]
    }),
  )
}
