/** Each commit needs several states, and `Symbol.for` is slow. */
const keys: Record<string, symbol> = {}

/**
 * Returns the process's one value with this name, and creates it on first use. A bundle can contain several copies of
 * this package, and they all get the same value. They may be different versions, so if you change a value's shape, give
 * it a new name.
 */
export function sharedState<State>(name: string, create: () => State): State {
  const states = globalThis as Record<symbol, State | undefined>
  keys[name] ??= Symbol.for(`serverless-outbox.${name}`)
  const key = keys[name]
  states[key] ??= create()
  return states[key]
}
