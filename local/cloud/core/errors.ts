/** An error in AWS's wire form: `{ __type, message }` with the given HTTP status. */
export class AwsError extends Error {
  /** Identifies this kind of error. */
  override readonly name: string = 'AwsError'
  /** The error's code, as the SDK shows it in `error.name`: `ValidationException`. */
  readonly code: string
  /** The response's HTTP status. @default 400 */
  readonly statusCode: number

  constructor(code: string, message: string, statusCode = 400) {
    super(message)
    this.code = code
    this.statusCode = statusCode
  }
}

/**
 * Valid on AWS, but the local cloud cannot run it. If a provider throws this, its resource is skipped and gets a stand-in.
 * The message completes "Skipped Shop/Resize: …".
 */
export class NotEmulated extends AwsError {
  /** @param code what an API call fails with */
  constructor(message: string, code = 'ValidationException') {
    super(code, message)
  }
}

/** The local cloud cannot do what you asked. The message explains what is missing and how to fix it. */
export class LocalCloudError extends Error {
  /** Identifies this kind of error. */
  override readonly name: string = 'LocalCloudError'
}

/** The error for an option that breaks a rule. */
export function invalidOption(name: string, rule: string, value: unknown): LocalCloudError {
  return new LocalCloudError(`Expected \`${name}\` to be ${rule}, got ${quoteSetting(value)}.`)
}

/** A wrong setting, for an error message. Its type tells `5` from `'5'`. */
export function quoteSetting(value: unknown, text: string = String(value)): string {
  return `\`${text}\`${value === undefined || value === null ? '' : ` (${typeof value})`}`
}

/** The error's name and where it was thrown. The message is left out because it could contain a payload. */
export function describeFailure(error: unknown): string {
  if (!(error instanceof Error)) return `${typeof error} thrown`
  const [, place] = /\n\s+at (.+)/.exec(error.stack ?? '') ?? []
  return place === undefined ? error.name : `${error.name} at ${place}`
}
