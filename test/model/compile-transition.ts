import type { Clause, Operand, RowAttribute, Transition } from '../../lib/store/transitions.js'
import { AGE, OWNER, PRESENCE, ROW, STATUS, type State } from './state.js'

/** The values that a worker supplies to a transition. In the model, fences and deaths are small numbers. */
export interface ModelValues {
  readonly seenDue?: number
  readonly newDue?: number
  /** Whether `newDue` makes the row due immediately. */
  readonly dueNow?: boolean
  readonly seenOwner?: number
  readonly newOwner?: number
  readonly diedAt?: number
  readonly attempts?: number
}

/** A transition that can run on a row of the model. */
export interface CompiledTransition {
  /** Applies it to the row at `offset`. Returns false and writes nothing if the condition fails. */
  readonly apply: (state: State, offset: number, values: ModelValues) => boolean
}

/** No worker's decision depends on these attributes, so writes to them are ignored. A condition on one throws. */
const IGNORED: ReadonlySet<RowAttribute> = new Set([
  'publishedAt',
  'failedAt',
  'error',
  'claims',
  'deaths',
  'redrivenAt',
  'redrivenBy',
])

const FIELD: { readonly [Name in RowAttribute]?: number } = {
  status: ROW.status,
  shard: ROW.owner,
  due: ROW.due,
  diedAt: ROW.diedAt,
  attempts: ROW.attempts,
  ttl: ROW.ttl,
}

const MAX_ATTEMPTS = 2

type Write = (state: State, offset: number, values: ModelValues) => void
type Test = (state: State, offset: number, values: ModelValues) => boolean

/** Turns a transition from `lib/store/transitions.ts` into a function on the model's rows. */
export function compileTransition({ set, remove = [], when, deletes }: Transition): CompiledTransition {
  const tests = when.map(testOf)
  const writes = (Object.entries(set) as [RowAttribute, Operand][]).flatMap(([name, operand]) =>
    writeOf(name, operand),
  )
  const removes = remove.flatMap(removeOf)
  return {
    apply: (state, offset, values) => {
      // Every condition fails on a missing row. A write without a condition creates the row, as in DynamoDB.
      if (state[offset + ROW.presence] !== PRESENCE.present) {
        if (tests.length > 0) return false
        state[offset + ROW.presence] = PRESENCE.present
      }
      for (const test of tests) if (!test(state, offset, values)) return false
      for (const write of writes) write(state, offset, values)
      for (const write of removes) write(state, offset, values)
      if (deletes === true) state[offset + ROW.presence] = PRESENCE.deleted
      return true
    },
  }
}

function testOf(clause: Clause): Test {
  const field = fieldOf(clause.attribute)
  if ('isOneOf' in clause) {
    const statuses = clause.isOneOf.map((status) => STATUS[status])
    return (state, offset) => statuses.some((status) => status === state[offset + field])
  }
  const value = valueFor(clause.attribute, clause.equals)
  return (state, offset, values) => state[offset + field] === value(values)
}

function writeOf(attribute: RowAttribute, operand: Operand): Write[] {
  if (IGNORED.has(attribute)) return []
  const field = fieldOf(attribute)
  const value = valueFor(attribute, operand)
  const write: Write = (state, offset, values) => {
    state[offset + field] = value(values)
  }
  if (attribute !== 'due') return [write]
  const age: Write = (state, offset, { dueNow }) => {
    state[offset + ROW.age] = dueNow === true ? AGE.due : AGE.young
  }
  return [write, age]
}

function removeOf(attribute: RowAttribute): Write[] {
  if (IGNORED.has(attribute)) return []
  const field = fieldOf(attribute)
  const absent = attribute === 'shard' ? OWNER.none : 0
  return [
    (state, offset) => {
      state[offset + field] = absent
    },
  ]
}

function valueFor(attribute: RowAttribute, operand: Operand): (values: ModelValues) => number {
  if ('literal' in operand) {
    const status = Object.entries(STATUS).find(([name]) => name === operand.literal)?.[1]
    if (attribute !== 'status' || status === undefined)
      throw new TypeError(`The model does not know the value \`${operand.literal}\` of \`${attribute}\``)
    return () => status
  }
  switch (operand.parameter) {
    case 'seenDue':
    case 'newDue':
    case 'diedAt': {
      const { parameter } = operand
      return (values) => supplied(values[parameter], parameter)
    }
    case 'seenShard':
      return ({ seenOwner }) => supplied(seenOwner, 'seenShard')
    case 'newShard':
      return ({ newOwner }) => supplied(newOwner, 'newShard')
    case 'attempts':
      return ({ attempts }) => Math.min(MAX_ATTEMPTS, supplied(attempts, 'attempts'))
    case 'expiresAt':
      return () => 1
    default:
      throw new TypeError(
        `The model does not know the parameter \`${operand.parameter}\` of \`${attribute}\``,
      )
  }
}

function supplied(value: number | undefined, parameter: string): number {
  if (value === undefined) throw new TypeError(`The transition needs \`${parameter}\``)
  return value
}

function fieldOf(attribute: RowAttribute): number {
  const field = FIELD[attribute]
  if (field === undefined) throw new TypeError(`The model does not know the attribute \`${attribute}\``)
  return field
}
