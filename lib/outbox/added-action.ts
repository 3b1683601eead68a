import { isDeepStrictEqual, types } from 'node:util'
import { OutboxError } from '../errors.js'
import { isObject } from '../util/guards.js'
import { warnOnce } from '../util/warn-once.js'
import { nameAction, type OfHandler } from './action-names.js'

/** Each of the caller's objects, at any depth, with its copy. */
type Copies = Map<object, unknown>

/** What each object contained when it was last added, to any transaction. Concurrent ones can share objects too. */
const lastAdded = new WeakMap<object, unknown>()

/**
 * One of the caller's writes, and what it contained when it was added. An event's data is captured by `create`, so an
 * action that changes afterwards could disagree with its events.
 */
export class AddedAction<Action extends { readonly TableName?: string }> {
  readonly #action: Action
  readonly #method: string
  readonly #asAdded: Action
  readonly #copies: Copies = new Map()

  /** @param method the name of the `tx` method that added it */
  constructor(action: Action, method: string) {
    this.#action = action
    this.#method = method
    this.#asAdded = deepCopy(action, this.#copies)
    for (const [object, copy] of this.#copies) lastAdded.set(object, copy)
  }

  /**
   * Returns a copy of the action as it is now, so that later changes are not sent. If the caller has changed it since
   * adding it, the caller is probably finishing an item, so this only warns.
   *
   * @throws OutboxError INVALID_CONFIGURATION if one of its objects was changed and added again, because the change was
   * then meant for the later action
   */
  seal(index: number, handler: OfHandler | undefined): Action {
    const now = deepCopy(this.#action, new Map())
    const changed = (Object.keys(now) as (keyof Action & string)[]).find(
      (part) => !isDeepStrictEqual(now[part], this.#asAdded[part]),
    )
    if (changed === undefined) return now
    if ([...this.#copies].some(([object, copy]) => !isDeepStrictEqual(copy, lastAdded.get(object))))
      throw new OutboxError(
        'INVALID_CONFIGURATION',
        `An object in the \`${changed}\` of ${nameAction(index, handler)} was changed and then used in another action, so both ` +
          'would write the later values; nothing was written. Create a new object for each action',
        { path: `actions[${index}].${changed}`, action: index },
      )
    warnOnce(
      'OUTBOX_CHANGED_ACTION',
      `The \`${changed}\` of a \`tx.${this.#method}\` in table \`${now.TableName}\` was changed after the call. The ` +
        'changed values are written, but events keep the data that they were created with. Finish the object before you add it',
    )
    return now
  }
}

/** Unlike `structuredClone`, this keeps classes and accepts functions, so the SDK marshals the copy like the original. */
function deepCopy<Value>(value: Value, copies: Copies): Value {
  if (!isObject(value)) return value
  if (copies.has(value)) return copies.get(value) as Value
  // Each copy is remembered before it is filled, because an object can contain itself.
  const remembered = <Copy>(copy: Copy): Copy => {
    copies.set(value, copy)
    return copy
  }
  // Nearly every object is a literal, and the checks for the other kinds are slow.
  if (Object.getPrototypeOf(value) === Object.prototype && isMarshalledAsMap(value))
    copyMembers(value, remembered({}), copies)
  else if (types.isUint8Array(value)) remembered(Uint8Array.prototype.slice.call(value))
  else if (types.isSet(value)) {
    const set = remembered(new Set())
    for (const member of value) set.add(deepCopy(member, copies))
  } else if (types.isMap(value)) {
    const map = remembered(new Map())
    for (const [key, member] of value) map.set(key, deepCopy(member, copies))
  } else if (Array.isArray(value)) {
    const list = remembered(value.slice())
    for (const [index, member] of value.entries()) if (index in value) list[index] = deepCopy(member, copies)
  } else if (isMarshalledAsMap(value))
    copyMembers(value, remembered(Object.create(Object.getPrototypeOf(value))), copies)
  else remembered(value)
  return copies.get(value) as Value
}

/** As in the SDK, this includes inherited getters. Their values are copied, because they may read private state. */
function copyMembers<Value extends object>(from: Value, to: Record<string, unknown>, copies: Copies): void {
  for (const name in from) {
    const value = deepCopy(from[name], copies)
    // Assigning is much faster, but it would run into an inherited accessor, such as `__proto__`.
    if (Reflect.has(to, name))
      Object.defineProperty(to, name, { value, enumerable: true, writable: true, configurable: true })
    else to[name] = value
  }
}

/** A `NumberValue` marshals itself, and a built-in such as a `Date` has no properties to copy. */
function isMarshalledAsMap(value: object): boolean {
  return (
    Object.prototype.toString.call(value) === '[object Object]' &&
    typeof Reflect.get(value, 'toAttributeValue') !== 'function'
  )
}
