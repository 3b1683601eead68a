/** True for any object, including arrays and instances. `isPlainObject` is the strict one. */
export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

/** True for a whole number from `minimum` to `maximum`, both included. */
export function isBetween(value: unknown, minimum: number, maximum: number): boolean {
  return Number.isSafeInteger(value) && Number(value) >= minimum && Number(value) <= maximum
}

/** True for the text of an integer that JavaScript may round. The smallest one that it rounds has 16 digits. */
export function isLargeInteger(value: unknown): boolean {
  return typeof value === 'string' && /^-?\d{16,}$/.test(value)
}

const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/

/** True for a lower-case UUID of any version. */
export function isUuid(value: unknown): boolean {
  return typeof value === 'string' && UUID.test(value)
}

/** Whether a class has members such as `#total`. Only its source text shows them. */
export function usesPrivateMembers(type: unknown): boolean {
  return typeof type === 'function' && Function.prototype.toString.call(type).includes('.#')
}
