import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { createJiti } from 'jiti'
import type { EventDefinition } from '../../lib/event/event-types.js'
import { isObject } from '../../lib/util/guards.js'
import {
  type Contract,
  ContractsError,
  contractFiles,
  contractNames,
  type DescribedEvent,
  readContractSource,
} from './contract.js'
import { acceptedSchema } from './data-schema.js'
import { detailSchema } from './detail-schema.js'

/**
 * The contracts of event definitions, by type and version.
 * @throws ContractsError when two of them contradict each other, or would have the same files
 */
export function contractsOf(definitions: readonly DescribedEvent[]): readonly Contract[] {
  assertDistinctNames(definitions)
  const contracts: Contract[] = []
  for (const definition of definitions) {
    const { type, version, upcast } = definition
    const names = contractNames(type)
    const id = contractFiles(names.file, version).schema
    const schema = detailSchema(definition, id)
    const accepted = detailSchema(definition, id, acceptedSchema(definition))
    const other = contracts.find((contract) => contract.type === type && contract.version === version)
    if (other === undefined)
      contracts.push({ type, version, names, schema, accepted, hasUpcast: upcast !== undefined })
    else if (readContractSource(other.schema) !== definition.source)
      throw new ContractsError(
        `Expected one definition of event \`${type}\` v${version}, got two with different sources: export one from another module, and use a separate --out`,
      )
    else if (!isDeepStrictEqual(other.schema, schema))
      throw new ContractsError(
        `Expected one definition of event \`${type}\` v${version}, got two with different schemas: raise the \`version\` of the newer one`,
      )
  }
  return contracts.sort((one, other) => compareTexts(one.type, other.type) || one.version - other.version)
}

/**
 * Names are compared without case, because many file systems ignore it. They must differ across events, because the
 * index exports the types of all events.
 */
function assertDistinctNames(definitions: readonly DescribedEvent[]): void {
  const types = new Map<string, string>()
  for (const { type } of definitions) {
    const { type: name } = contractNames(type)
    for (const exported of [name, `${name}Data`, `${name}Metadata`]) {
      const other = types.get(exported.toLowerCase())
      if (other !== undefined && other !== type)
        throw new ContractsError(
          `Events \`${other}\` and \`${type}\` would both generate \`${exported}\`. Rename one of them, ` +
            'or export it from another module and use a separate --out',
        )
      types.set(exported.toLowerCase(), type)
    }
  }
}

function compareTexts(one: string, other: string): number {
  if (one === other) return 0
  return one < other ? -1 : 1
}

/**
 * The event definitions that a TypeScript or JavaScript module exports. The module is run.
 * @throws ContractsError when there is no such file, when it fails, and when it exports no event definition
 */
export async function loadDefinitions(module: string): Promise<readonly EventDefinition[]> {
  const path = resolve(module)
  const found = await stat(path).catch(() => undefined)
  if (found?.isFile() !== true)
    throw new ContractsError(
      `Expected \`${module}\` to be a TypeScript or JavaScript file, but there is no file at ${path}`,
    )
  const loaded = await load(path, module)
  const definitions = definitionsIn(loaded, new Set())
  if (definitions.length > 0) return definitions
  throw new ContractsError(
    `Expected \`${module}\` to export event definitions, ` +
      `but found none among its ${Object.keys(loaded ?? {}).length} exports. Export the result of \`defineEvent\``,
  )
}

async function load(path: string, module: string): Promise<unknown> {
  // The disk cache is off, because a check must not write files.
  const jiti = createJiti(path, { fsCache: false, tsconfigPaths: true })
  try {
    return await jiti.import(path)
  } catch (cause) {
    const [line] = (cause instanceof Error ? cause.message : String(cause)).split('\n')
    throw new ContractsError(`Expected \`${module}\` to load, got an error: ${line}`, { cause })
  }
}

/**
 * Also looks into groups, as from `export * as billing`, and into `default`, which has a CommonJS module's exports. A
 * consumer's events are left out, because they can be another service's.
 */
function definitionsIn(value: unknown, seen: Set<unknown>): EventDefinition[] {
  if (!(isObject(value) || typeof value === 'function') || seen.has(value)) return []
  seen.add(value)
  if (isEventDefinition(value)) return [value]
  if (Object.getOwnPropertyDescriptor(value, 'kind')?.value === 'consumer') return []
  const isGroup = Array.isArray(value) || [null, Object.prototype].includes(Object.getPrototypeOf(value))
  // A class or an instance can be anything, such as a client. So only its own fields count, and no getter runs.
  const members: unknown[] = isGroup
    ? Object.values(value)
    : Object.values(Object.getOwnPropertyDescriptors(value))
        .map((field) => field.value)
        .filter(isEventDefinition)
  return members.flatMap((member) => definitionsIn(member, seen))
}

/** Checks the shape, because the module that exports the value may use another copy of this package. */
function isEventDefinition(value: unknown): value is EventDefinition {
  if (!isObject(value)) return false
  if (!('type' in value && 'version' in value && 'aggregateType' in value)) return false
  if (!('schema' in value && 'create' in value)) return false
  const { type, version, aggregateType, schema, create } = value
  return (
    typeof type === 'string' &&
    Number.isSafeInteger(version) &&
    typeof aggregateType === 'string' &&
    (typeof schema === 'object' || typeof schema === 'function') &&
    schema !== null &&
    '~standard' in schema &&
    typeof create === 'function'
  )
}
