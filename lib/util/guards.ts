/** True for any object, including arrays and instances. `isPlainObject` is the strict one. */
export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

/** True for a whole number from `minimum` to `maximum`, both included. */
export function isBetween(value: unknown, minimum: number, maximum: number): boolean {
  return Number.isSafeInteger(value) && Number(value) >= minimum && Number(value) <= maximum
}
