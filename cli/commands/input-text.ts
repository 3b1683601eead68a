// Tidies and recognises text that people type or paste. The deployed verifier uses this file, so a parser that needs
// commander belongs in `arguments.ts`.

const AROUND_A_VALUE = /^[\s\p{Cf}"'`‘’“”]+|[\s\p{Cf}"'`‘’“”,;]+$/gu

/** Removes the spaces, invisible characters and quotes around a value, and a comma after it. */
export function tidy(text: string): string {
  return text.replace(AROUND_A_VALUE, '')
}

const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i

export function isUuid(text: string): boolean {
  return UUID.test(text)
}

/** Tidies an ID. A UUID is the same in either case, and the outbox and AWS write it in lower case. */
export function uuidArgument(text: string): string {
  const id = tidy(text)
  return isUuid(id) ? id.toLowerCase() : id
}

/** Matches names such as us-east-1, us-gov-west-1, us-isob-east-1 and eusc-de-east-1. */
const AWS_REGION = /^[a-z]{2,}(-[a-z]+)+-\d+$/i

export function isAwsRegion(text: string): boolean {
  return AWS_REGION.test(text)
}

export function isHttpUrl(text: string): boolean {
  return URL.canParse(text) && /^https?:$/.test(new URL(text).protocol)
}
