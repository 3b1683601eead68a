// A compatible change keeps old consumers working. This checks the other direction: a consumer with the new definition
// still gets earlier events, from a queue, a schedule, a redrive or a replay.

import { compareSchemas } from './compare/schemas.js'
import { type Contract, contractFiles } from './contract.js'
import type { JsonSchema } from './schema.js'

/** A reason why earlier events can become dead letters. It does not fail the command, because there may be none. */
export interface ContractWarning {
  /** The location in the event's detail. It is empty if the warning is about the whole event. */
  readonly path: string
  readonly what: string
}

const REJECTED =
  'the new schema can reject earlier events, which then become dead letters. Keep accepting them, for example ' +
  'with a default, or raise the `version` and add an `upcast`'

/** Finds where the definition no longer accepts what its published contract allowed. */
export function rejectedData({ schema, accepted }: Contract, published: JsonSchema): ContractWarning[] {
  const rejectedIn = (events: JsonSchema) =>
    compareSchemas(accepted, events).filter(({ compatible }) => !compatible)
  // A transform's input differs from its output. This change has not caused that.
  const unrelated = rejectedIn(schema)
  const paths = rejectedIn(published)
    .filter(({ path, what }) => !unrelated.some((other) => other.path === path && other.what === what))
    .map(({ path }) => path)
  return [...new Set(paths)].map((path) => ({ path, what: REJECTED }))
}

/** For a new version: warns if the one before is published, and none of the module's definitions can read it. */
export function rejectedVersion(
  { type, version, names, hasUpcast }: Contract,
  contracts: readonly Contract[],
  files: ReadonlySet<string>,
): ContractWarning[] {
  const earlier = version - 1
  if (hasUpcast || !files.has(contractFiles(names.file, earlier).schema)) return []
  if (contracts.some((other) => other.type === type && other.version === earlier)) return []
  return [
    {
      path: '',
      what: `a consumer with this definition rejects events of version ${earlier}. Add an \`upcast\``,
    },
  ]
}
